/** The rules that decide whether a client may use a route. */
import type { Authority, ClientCertificate, ForwardAuth, Limit, RequestPolicy, Subrequest } from '../model/model.ts'
import { partsOf } from '../model/template.ts'
import type { RuleContext } from './rule-context.ts'
import { type Lines, literal, patternMark, regex, word } from './syntax.ts'
import { format } from './templates.ts'

/** The name of the binds that verify clients with this CA. */
export const verifyingBind = ({ id }: Authority): string => `ca-${id}`

const maxAuthCookies = 6

/** HAProxy maps IPv4 clients into IPv6 ranges, so `::/0` would hold them too. Only their addresses have dots. */
export const rangeMatch = (range: string): string =>
  range.includes(':') && range.endsWith('/0') ? `-m reg ${regex('^[^.]+$')}` : word(range)

const rangeAcl = (name: string, ranges: string[] = []) =>
  ranges.length > 0 ? ranges.map((range) => `acl ${name} src ${rangeMatch(range)}`) : [`acl ${name} always_false`]

/** @param refuse the action for clients that are not allowed */
export function sourceRules({ allowFrom, denyFrom }: RequestPolicy, refuse: string, id = 'source'): Lines {
  return [
    ...(allowFrom ? [...rangeAcl(`${id}-allowed`, allowFrom), `${refuse} unless ${id}-allowed`] : []),
    ...(denyFrom ? [...rangeAcl(`${id}-denied`, denyFrom), `${refuse} if ${id}-denied`] : []),
  ]
}

export function certificateRules({ authority, mode, maxDepth, subjectPattern, errorPage }: ClientCertificate): Lines {
  const status = 'http-request set-var(txn.certificate)'
  const refuse = errorPage
    ? `http-request redirect location ${format(errorPage)} code 302`
    : 'http-request deny status 400'
  const accepted = { required: 'SUCCESS', optional: 'SUCCESS NONE', unverified: undefined }[mode]
  return [
    // The connection was made for another host, so it was verified with another CA or not at all.
    `http-request deny status 421 if { ssl_fc } !{ so_name -m str ${verifyingBind(authority)} }`,
    `${status} str(NONE)`,
    `${status} str(FAILED) if { ssl_c_used }`,
    `${status} str(SUCCESS) if { ssl_c_used } { ssl_c_verify 0 }`,
    maxDepth !== undefined &&
      `${status} str(FAILED) if { ssl_c_chain_der,hex -m len gt 0 } !{ ssl_c_chain_der,hex,lua.intermediates(${authority.signatures.join('-')}) -m int le ${maxDepth} }`,
    accepted && `${refuse} unless { var(txn.certificate) -m str ${accepted} }`,
    subjectPattern &&
      `http-request deny unless { ssl_c_s_dn(,0,rfc2253) -m reg ${regex(subjectPattern)} } ${patternMark(subjectPattern)}`,
  ]
}

/**
 * A rate limit is a leaky bucket: tag 0 holds the time of the last admitted request, and tag 1 the level in thousandths of
 * a request. HAProxy's own rate counters have no burst, and count refused requests too.
 */
export function limitRules(
  { id, key = [{ of: 'client' }], exempt, status, capacity, rate }: Limit,
  context: RuleContext,
): Lines {
  const [counter, free] = [context.counter(), context.unique('exempt')]
  const refuse = `http-request return status ${status} default-errorfiles if !${free}`
  const track = [
    ...rangeAcl(free, exempt),
    `http-request set-var-fmt(txn.limit) ${format([`${id} `, ...partsOf(key)])}`,
    `http-request track-sc${counter} var(txn.limit),sha1 table ${context.table(id.split('/')[0]!)} unless ${free}`,
  ]
  if (!rate) return [...track, `${refuse} { sc_conn_cur(${counter}) gt ${capacity} }`]
  const wrap = `and(${2 ** 32 - 1})`
  return [
    ...track,
    `http-request set-var(txn.last) sc_get_gpt(0,${counter})`,
    `http-request set-var(txn.now) date(0,ms),${wrap}`,
    // Another thread's clock may be slightly ahead. That difference must stay negative instead of wrapping around.
    `http-request set-var(txn.leaked) var(txn.now),sub(txn.last),add(1000),${wrap},sub(1000),mul(${rate.requests * 1000}),div(${rate.periodMs})`,
    `http-request set-var(txn.level) sc_get_gpt(1,${counter}),sub(txn.leaked)`,
    'http-request set-var(txn.level) int(0) if { var(txn.level) -m int lt 0 }',
    `${refuse} { var(txn.level) -m int gt ${(capacity - 1) * 1000} }`,
    `http-request sc-set-gpt(0,${counter}) var(txn.now) unless ${free}`,
    `http-request sc-set-gpt(1,${counter}) var(txn.level),add(1000) unless ${free}`,
  ]
}

/** Stores a subrequest's head in a variable. Returns that rule, and the first arguments of the Lua action that sends it. */
export function subrequest(
  { to, method, target, headers }: Subrequest,
  context: RuleContext,
): [rule: string, args: string] {
  const variable = `txn.${context.unique('head')}`
  for (const { name } of headers) context.spell(name)
  const lines = headers.flatMap(({ name, value }) => [`\n${name}:`, ...partsOf(value)])
  return [
    `http-request set-var-fmt(${variable}) ${format([...partsOf(method), '\n', ...partsOf(target), ...lines, '\nend'])}`,
    `${variable} ${'ownPort' in to ? to.ownPort : context.backend(to)}`,
  ]
}

/** Passwords and forward authentication. With `needsOneCheck` also the address lists. */
export function authenticationRules(policy: RequestPolicy, context: RuleContext): Lines {
  const { passwords, forwardAuth, needsOneCheck } = policy
  const challenge =
    passwords &&
    `http-request return status 401 hdr www-authenticate ${literal(`Basic realm=${JSON.stringify(passwords.realm)}`)}`
  const [right, wrong] = ['right', 'wrong'].map((result) => `{ var(txn.password) -m str ${result} }`)
  const check = passwords
    ? ['http-request unset-var(txn.password)', `http-request lua.check-password ${passwords.id}`]
    : []
  const refusals = (when: string) =>
    passwords ? [`${challenge} if ${when} ${wrong}`, `http-request deny status 503 if ${when} !${right}`] : []
  if (!needsOneCheck)
    return [...check, ...refusals('TRUE'), ...(forwardAuth ? forwardRules(forwardAuth, 'TRUE', context) : [])]
  const id = context.unique('passed')
  const pending = `!{ var(txn.${id}) -m found }`
  return [
    ...rangeAcl(`${id}-allowed`, policy.allowFrom),
    ...rangeAcl(`${id}-denied`, policy.denyFrom),
    `http-request set-var(txn.${id}) bool(1) if ${id}-allowed !${id}-denied`,
    ...check.map((rule) => `${rule} if ${pending}`),
    passwords && `http-request set-var(txn.${id}) bool(1) if ${right}`,
    ...(forwardAuth ? forwardRules(forwardAuth, pending, context, challenge) : refusals(pending)),
    !forwardAuth && `http-request deny if ${pending}`,
  ]
}

function forwardRules(auth: ForwardAuth, when: string, context: RuleContext, challenge?: string): Lines {
  const { copiedHeaders, onlyHeaders, signIn, cookies } = auth
  const [head, args] = subrequest(auth, context)
  const names = (list: string[]) => word(`,${list.join().toLowerCase()}`)
  const got = (status: string) => `${when} { var(txn.auth) -m int ${status} }`
  for (const name of copiedHeaders) context.spell(name)
  const onSuccess = cookies === 'always' ? '' : ' { status lt 400 }'
  return [
    // An authentication request must not cause another one.
    `http-request deny status 500 if ${when} { so_name -m str self }`,
    'http-request set-var(txn.auth) int(0)',
    head,
    `http-request lua.authenticate ${args} ${onlyHeaders ? names(onlyHeaders) : 'all'} ${auth.relaysRefusal ? 'relay' : 'status'} if ${when}`,
    signIn &&
      `http-request return status 302 hdr location ${format(signIn)} hdr www-authenticate %[var(txn.challenge)] if ${got('401')}`,
    challenge && `${challenge} if ${got('401 403')}`,
    `http-request return status 401 hdr www-authenticate %[var(txn.challenge)] if ${got('401')}`,
    `http-request deny if ${got('403')}`,
    `http-request deny status 500 if ${when} !{ var(txn.auth) -m int 200:299 }`,
    // This also runs if another check admitted the client, because it removes the client's own values.
    ...(copiedHeaders.length > 0
      ? [
          'http-request unset-var(txn.copied)',
          `http-request lua.copy-identity ${names(copiedHeaders)}`,
          'http-request deny status 500 unless { var(txn.copied) -m found }',
        ]
      : []),
    ...Array.from({ length: cookies ? maxAuthCookies : 0 }, (_, at) => `var(txn.cookie${at + 1})`).map(
      (cookie) => `http-after-response add-header set-cookie %[${cookie}] if { ${cookie} -m found }${onSuccess}`,
    ),
  ]
}
