# Amounts in the currency of the shop.
def converted: . * $values.rate;
def doubled: converted * 2;
