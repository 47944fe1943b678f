<Order xmlns="urn:trade:order" xmlns:cbc="urn:trade:fields" xmlns:grp="urn:trade:groups">
  <grp:Extra><gate xmlns="urn:trade:yard" side="north">4</gate></grp:Extra>
  <cbc:Number>00815</cbc:Number>
  <cbc:Date>2026-03-02</cbc:Date>
  <grp:Buyer><cbc:Number>0742</cbc:Number><cbc:Name>Workshop</cbc:Name></grp:Buyer>
  <grp:Seller><cbc:Number>0001</cbc:Number><cbc:Name>Timber yard</cbc:Name></grp:Seller>
  <grp:Line><cbc:Article>007-44</cbc:Article><cbc:Count>2</cbc:Count><cbc:Price currency="EUR">19.90</cbc:Price></grp:Line>
</Order>
