// Serves `depot.wsdl` with the package `soap`, and prints the port. A request needs a username token and a session.

const { readFileSync } = require('node:fs');
const { createServer } = require('node:http');
const soap = require('soap');

const PASSWORD = 'p&ss<wörd>';

/**
 * @param {{ Sku: string }} request
 * @param {unknown} _callback
 * @param {{ Session?: { Id: string }, Tenant?: string }} headers
 * @returns {{ Count: number }}
 */
function GetStock(request, _callback, headers) {
  if (headers.Session?.Id !== request.Sku || headers.Tenant !== 'oak & pine') {
    throw { Fault: { faultcode: 'soap:Client.Session', faultstring: 'no session', statusCode: 500 } };
  }
  return { Count: 4 };
}

/**
 * @param {{ UsernameToken: { Username: string, Password: any, Nonce?: any, Created?: string } }} security
 * @returns {boolean}
 */
function authenticate({ UsernameToken: { Username, Password, Nonce, Created } }) {
  const isDigest = Password.attributes.Type.endsWith('#PasswordDigest');
  return Username === 'bus' && Password.$value === (isDigest ? soap.passwordDigest(Nonce.$value, Created, PASSWORD) : PASSWORD);
}

const http = createServer().listen(0, '127.0.0.1', () => {
  const wsdl = readFileSync(`${__dirname}/depot.wsdl`, 'utf8');
  const server = soap.listen(http, '/depot', { DepotService: { Depot: { GetStock } } }, wsdl, () => console.log(http.address().port));
  server.authenticate = authenticate;
});
