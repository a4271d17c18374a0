/** Whether a configuration snippet for nginx or HAProxy restricts who gets a response. Skein runs no snippets. */

/** Unless their argument is `off`. Code and included files can do anything. */
const nginxRestrictions = new Set([
  'deny',
  'internal',
  'limit_except',
  'ssl_verify_client',
  'secure_link',
  'valid_referers',
  ...['basic', 'request', 'jwt', 'digest', 'ldap', 'pam', 'gss', 'oidc'].map((method) => `auth_${method}`),
  'modsecurity_rules',
  'modsecurity_rules_file',
  'include',
  'js_access',
  'js_content',
  'perl',
  ...['access', 'rewrite', 'server_rewrite', 'content'].flatMap((phase) =>
    ['', '_block', '_file'].map((form) => `${phase}_by_lua${form}`),
  ),
])

/** Variables that say who the client is. */
const clientVariable = /^\{?(remote_|binary_remote_|realip_|proxy_protocol_addr|ssl_client_|geoip|cookie_|arg_|http_)/
/** The headers that ordinary HTTPS, CORS and WebSocket recipes test. */
const harmlessHeader = /^\{?http_(host|origin|upgrade|x_forwarded_(proto|host))/

const selectsClients = (condition: string) =>
  condition
    .split('$')
    .slice(1)
    .some((variable) => clientVariable.test(variable) && !harmlessHeader.test(variable))

/** A redirect away from such a path hides it. Redirects of other paths are just redirects. */
const privatePath = /admin|metrics|actuator|internal|private|debug|console|manage|setup|install/i

/** Words, quoted strings with their quotes, and each of `;{}`. Comments are left out. */
export function* nginxTokens(text: string): Generator<string> {
  for (let at = 0; at < text.length;) {
    const first = text[at]!
    let end = at + 1
    if (first === '#') while (end < text.length && text[end] !== '\n') end++
    else if (first === '"' || first === "'") {
      while (end < text.length && text[end] !== first) end += text[end] === '\\' ? 2 : 1
      // nginx would refuse a quote that is never closed. It must not hide the directives after it.
      if (end >= text.length) text = text.replaceAll(first, ' ')
      end = text[at] === first ? end + 1 : at + 1
    } else if (!/[\s;{}]/.test(first)) {
      let isInVariable = false
      for (; end < text.length; end++) {
        if (text[end] === '{' && text[end - 1] === '$') isInVariable = true
        else if (text[end] === '}' && isInVariable) isInVariable = false
        else if (/[\s;{}]/.test(text[end]!)) break
      }
    }
    if (first !== '#' && text[at]!.trim() !== '') yield text.slice(at, end)
    at = end
  }
}

/** The first directive that restricts access. */
export function nginxRestriction(snippet: string): string | undefined {
  /** For each open block, whether it or one around it selects clients or private paths. */
  const blocks: boolean[] = []
  let words: string[] = []
  for (const text of nginxTokens(`${snippet}\n;`)) {
    if (!';{}'.includes(text)) {
      words.push(text.replace(/^["']|["']$/g, ''))
      continue
    }
    const [directive = '', ...args] = words
    words = []
    if (restricts(directive, args, blocks.at(-1) ?? false)) return directive
    const condition = args.join(' ')
    if (text === '{') blocks.push(blocks.at(-1) || selectsClients(condition) || privatePath.test(condition))
    if (text === '}') blocks.pop()
  }
  return undefined
}

function restricts(directive: string, [first = '']: string[], isSelective: boolean): boolean {
  if (nginxRestrictions.has(directive)) return first !== 'off'
  if (directive === 'allow') return first !== 'all'
  if (directive === 'return') return isSelective || /^[45]\d\d$/.test(first)
  return directive === 'rewrite' && (isSelective || privatePath.test(first))
}

/** The first action that restricts access. */
export function haproxyRestriction(snippet: string): string | undefined {
  for (const line of snippet.split('\n')) {
    const [rule = '', ...words] = line.trim().split(/\s+/)
    if (/^(block|reqi?(deny|tarpit))$/.test(rule)) return rule
    if (!/^(http-request|http-response|tcp-request|use_backend|redirect)$/.test(rule)) continue
    const action = rule === 'tcp-request' ? words[1] : words[0]
    const isRefusal = /^(deny|reject|tarpit|silent-drop|auth|lua\..*|send-spoe-group)$/.test(action ?? '')
    const diverts = !rule.includes('-') || action === 'redirect' || action === 'return'
    const condition = words.join(' ').replace('unless { ssl_fc }', '')
    const isSelective = / (src|http_auth|ssl_c_|status [45]|unless )/.test(` ${condition}`) || privatePath.test(line)
    if (isRefusal || (diverts && isSelective)) return `${rule} ${action?.slice(0, 40)}`
  }
  return undefined
}
