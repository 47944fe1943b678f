"""Calls the service at a URL through its WSDL, with each port. Prints one line for each result."""

import sys

from zeep import Client
from zeep.exceptions import Fault


def main(url: str) -> None:
    client = Client(f"{url}?wsdl")
    for port in ("depot_soap", "depot_soap12"):
        service = client.bind("depotService", port)
        print(service.GetStock(Sku="Öl & <5>", _soapheaders={"Session": {"Id": "007"}}))
        print(service.reserve(Sku="A1"))
        print(service.Echo(7))
        try:
            service.GetStock(Sku="far too long")
        except Fault as fault:
            print(fault.code)


if __name__ == "__main__":
    main(sys.argv[1])
