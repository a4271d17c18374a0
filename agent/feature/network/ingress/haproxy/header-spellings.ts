/** HAProxy keeps header names in lower case, and can restore the capitals only of names that it is given in advance. */

const usual =
  `Accept Accept-Charset Accept-Encoding Accept-Language Accept-Ranges Age Allow Alt-Svc Api-Key Authentication-Info
Access-Control-Allow-Credentials Access-Control-Allow-Headers Access-Control-Allow-Methods Access-Control-Allow-Origin
Access-Control-Expose-Headers Access-Control-Max-Age Access-Control-Request-Headers Access-Control-Request-Method
Authorization Cache-Control Connection Content-Disposition Content-Encoding Content-Language Content-Length Content-Location
Content-MD5 Content-Range Content-Security-Policy Content-Type Cookie CSeq Date DAV Depth Destination Digest DNT ETag Expect
Docker-Content-Digest Expires From Host Idempotency-Key If If-Match If-Modified-Since If-None-Match If-Range If-Unmodified-Since
Keep-Alive Last-Event-ID Last-Modified Link Location Lock-Token Max-Forwards Origin Overwrite Permissions-Policy Pragma Prefer
Proxy-Authenticate Proxy-Authorization Range Referer Referrer-Policy Refresh Retry-After Sec-WebSocket-Accept
Sec-WebSocket-Extensions Sec-WebSocket-Key Sec-WebSocket-Protocol Sec-WebSocket-Version Server Set-Cookie SOAPAction
Strict-Transport-Security TE Timeout Trailer Transfer-Encoding Upgrade Upgrade-Insecure-Requests User-Agent Vary Via Warning
WWW-Authenticate X-Api-Key X-Auth-Token X-Content-Type-Options X-Correlation-ID X-CSRF-Token X-Forwarded-For X-Forwarded-Host
X-Forwarded-Port X-Forwarded-Proto X-Frame-Options X-GitHub-Event X-HTTP-Method-Override X-Hub-Signature X-Hub-Signature-256
X-Original-URI X-Original-URL X-Powered-By X-Real-IP X-Request-ID X-Requested-With X-XSRF-TOKEN X-XSS-Protection`.split(
    /\s/,
  )

const maxRouteNames = 4096

/** The lines of an `h1-case-adjust-file`. It applies to all tenants, so routes cannot choose their own spelling. */
export function headerSpellings(ofRoutes: Iterable<string>, ofAdministrator: readonly string[] = []): string[] {
  const capitalized = [...ofRoutes]
    .filter((name) => !name.startsWith('ssl-client-'))
    .slice(0, maxRouteNames)
    .map((name) => name.toLowerCase().replace(/\b[a-z]/g, (letter) => letter.toUpperCase()))
  const all = new Map([...capitalized, ...usual, ...ofAdministrator].map((name) => [name.toLowerCase(), name]))
  return [...all]
    .filter(([lower, name]) => lower !== name)
    .map((pair) => pair.join(' '))
    .sort()
}
