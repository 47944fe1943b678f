# Amounts in the currency of the shop.
module { name: "money" };
def converted: . * $values.rate;
def doubled: converted * 2;
