<Invoice xmlns="urn:trade:invoice" xmlns:cbc="urn:trade:fields" xmlns:grp="urn:trade:groups">
  <cbc:Number issuer="seller">R-2026/17</cbc:Number>
  <cbc:Date>2026-03-09</cbc:Date>
  <cbc:Remark language="de">Geölt &amp; gewachst</cbc:Remark>
  <cbc:Remark/>
  <grp:Buyer>
    <cbc:Number>0742</cbc:Number><cbc:Name language="en">Workshop</cbc:Name><cbc:Name language="ja">工房</cbc:Name>
    <grp:Parent><cbc:Number>12345678901234567890</cbc:Number><cbc:Name>Holding</cbc:Name></grp:Parent>
  </grp:Buyer>
  <grp:Seller><cbc:Number>0001</cbc:Number><cbc:Name>Timber yard</cbc:Name></grp:Seller>
  <grp:Line>
    <cbc:Article issuer="buyer">SET-1</cbc:Article><cbc:Count>1.000</cbc:Count><cbc:Price currency="EUR">39.80</cbc:Price>
    <grp:Line><cbc:Article>007-44</cbc:Article><cbc:Count>2</cbc:Count><cbc:Price currency="EUR">19.90</cbc:Price></grp:Line>
  </grp:Line>
  <grp:Line><cbc:Article>REBATE</cbc:Article><cbc:Count>1</cbc:Count><cbc:Price currency="EUR">-5.00</cbc:Price></grp:Line>
  <cbc:Total currency="EUR">34.80</cbc:Total>
</Invoice>
