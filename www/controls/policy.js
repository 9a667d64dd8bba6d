// Restricts the page's requests. The Content Security Policy in index.html must allow any host that a link can name. A
// second policy is added at start-up, and allows only what the current link names.

/**
 * Restricts all later requests to the page's own origin and this URL.
 * @param {string} address '' for none
 */
export function limitRequests(address) {
  let asked = '';
  if (address && URL.canParse(address, document.baseURI)) {
    const { origin, pathname } = new URL(address, document.baseURI);
    // These two characters would end the URL within a policy.
    asked = (origin + pathname).replaceAll(';', '%3B').replaceAll(',', '%2C');
  }
  const policy = document.createElement('meta');
  policy.httpEquiv = 'Content-Security-Policy';
  policy.content = `connect-src 'self' ${asked}`;
  document.head.append(policy);
}
