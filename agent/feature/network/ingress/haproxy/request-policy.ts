/** Translates a RequestPolicy into the rules of an HAProxy backend. */
import { escapedPattern } from '../model/checks.ts'
import { type Redirect, type RequestPolicy, stepsOf } from '../model/model.ts'
import type { Header, HeaderEdits, Template } from '../model/template.ts'
import { authenticationRules, certificateRules, limitRules, sourceRules, subrequest } from './access-rules.ts'
import { corsRules, literalCorsRules, staticCorsRules } from './cors-rules.ts'
import { isVouchedFor } from './forwarding.ts'
import { removeOtherSpellings } from './other-spellings.ts'
import { normalizePath, pathGroups, pathRules, rewriteRules, substitutionRules } from './path-rules.ts'
import type { RuleContext } from './rule-context.ts'
import { type Lines, literal, patternMark, regex, word } from './syntax.ts'
import { format, withVariables } from './templates.ts'

const isHttps = '{ var(txn.scheme) -m str https }'

export function requestPolicyRules(policy: RequestPolicy, context: RuleContext): Lines {
  const { logsRequests, compressedTypes, hashBy } = policy
  const steps = stepsOf(policy)
  const rules = steps.map((step) => stepRules(step, context))
  const lines = [
    logsRequests !== undefined && `http-request set-log-level ${logsRequests ? 'info' : 'silent'}`,
    ...(policy.proxyOnlyHeaders ?? []).map((name) => `http-request del-header ${word(name)} unless ${isVouchedFor}`),
    ...removeOtherSpellings(policy.proxyOnlyHeaders ?? []),
    hashBy && `http-request set-var-fmt(txn.hash) ${format(hashBy)}`,
    ...(rules.length === 1 ? rules[0]! : nested(rules)),
    steps.some(({ maxBodyBytes }) => maxBodyBytes) && 'filter lua.body-limit',
    ...(compressedTypes
      ? [
          'filter compression',
          'compression algo gzip',
          ...compressedTypes.map((type) => `compression type ${word(type)}`),
        ]
      : []),
  ]
  return withVariables([...pathGroups(policy.pathPattern, lines), ...lines])
}

/** Request rules in order, then the response rules of the steps that were reached, in reverse order. */
function nested(steps: Lines[]): Lines {
  const [requests, responses]: [Lines, Lines] = [[], []]
  for (const [index, rules] of steps.entries()) {
    const { request = [], response = [] } = Object.groupBy(rules.filter(Boolean) as string[], (rule) =>
      /^http-(after-)?response/.test(rule) ? 'response' : 'request',
    )
    requests.push(`http-request set-var(txn.step) int(${index})`, ...request)
    responses.unshift(
      ...response.map(
        (rule) => `${rule}${rule.split(' ').includes('if') ? '' : ' if'} { var(txn.step) -m int ge ${index} }`,
      ),
    )
  }
  return [...requests, ...responses]
}

function stepRules(policy: RequestPolicy, context: RuleContext): Lines {
  const { clientCertificate, cors, maxBodyBytes, path, rewrite, redirect } = policy
  const response = responseRules(policy, context)
  return [
    ...response.preparation,
    ...(policy.needsOneCheck ? [] : sourceRules(policy, 'http-request deny', context.unique('source'))),
    ...(policy.denyHeaders ?? []).map(
      ({ name, pattern }) =>
        `http-request deny if { req.fhdr(${word(name)}) -m reg ${regex(pattern)} } ${patternMark(pattern)}`,
    ),
    policy.forcesTls &&
      `http-request redirect location https://%[var(txn.host)]%[pathq] code ${policy.tlsRedirectStatus ?? 308} unless ${isHttps}`,
    ...(clientCertificate ? certificateRules(clientCertificate) : []),
    ...(cors ? (cors.isStatic ? staticCorsRules : corsRules)(cors) : []),
    ...(policy.literalCors ? literalCorsRules(policy.literalCors, context.unique('cors')) : []),
    ...(policy.limits ?? []).flatMap((limit) => limitRules(limit, context)),
    ...authenticationRules(policy, context),
    ...(maxBodyBytes
      ? [
          `http-request deny status 413 if { req.hdr_val(content-length) gt ${maxBodyBytes} }`,
          `http-request set-var(txn.body_limit,ifgt) int(${maxBodyBytes}) unless { req.fhdr(content-length) -m found }`,
        ]
      : []),
    ...(policy.normalizesPath ? normalizePath : []),
    ...(policy.substitution ? substitutionRules(policy.substitution, context) : []),
    ...(path ? pathRules(path) : []),
    ...(rewrite ? rewriteRules(rewrite) : []),
    redirect && `http-request redirect location ${location(redirect)} code ${redirect.status}`,
    ...(policy.requestHeaders ?? []).flatMap((edits) => headerRules('http-request', edits, format, context)),
    ...removeOtherSpellings(
      (policy.requestHeaders ?? []).flatMap(({ set = [], remove = [] }) => [...set.map(({ name }) => name), ...remove]),
    ),
    ...response.rules,
  ]
}

/** The request is gone when the response arrives, so `preparation` stores the values that the rules need. */
function responseRules(policy: RequestPolicy, context: RuleContext): { preparation: Lines; rules: Lines } {
  const { errorPages, locationChange, cookieChanges = [], responseHeaders = [], hsts } = policy
  const [head, args] = errorPages ? subrequest(errorPages, context) : []
  const preparation: Lines = [head]
  const stored = (template: Template) => {
    if (typeof template === 'string') return literal(template)
    const variable = `txn.${context.unique('value')}`
    preparation.push(`http-request set-var-fmt(${variable}) ${format(template)}`)
    return `%[var(${variable})]`
  }
  const rules = [
    ...(errorPages?.statuses ?? []).map(
      (range) => `http-response lua.error-page ${args} if { status ${range.join(':')} }`,
    ),
    locationChange &&
      `http-response set-header location ${stored(locationChange.to)}%[res.fhdr(location),bytes(${Buffer.byteLength(locationChange.from)})] if { res.fhdr(location) -m reg ${regex(`^${escapedPattern(locationChange.from)}`)} }`,
    ...cookieChanges.map(({ attribute, from, to }) => {
      const value =
        attribute === 'path' ? `${escapedPattern(from)}(.*)` : `(?i:${escapedPattern(from.replace(/^\./, ''))})(;.*|$)`
      // A backslash in the replacement could encode a line break.
      return `http-response replace-header set-cookie ${regex(`^(.*?; *(?i:${attribute})=\\.?)${value}`)} ${literal(`\\1${to.replaceAll('\\', '%5C')}\\2`)}`
    }),
    hsts && `http-after-response set-header strict-transport-security ${literal(hsts)} if ${isHttps}`,
    ...responseHeaders.flatMap((edits) => headerRules('http-after-response', edits, stored, context)),
  ]
  return { preparation, rules }
}

function location(redirect: Redirect): string {
  if ('location' in redirect) return format(redirect.location)
  const { scheme, host, port } = redirect
  return `${scheme}://${host ? literal(host) : '%[var(txn.host)]'}${port ? `:${port}` : ''}%[pathq]`
}

/** Variables that always have a value. */
const neverEmpty = new Set(['scheme', 'client', 'method', 'requestId'])

function headerRules(
  when: string,
  { set = [], add = [], remove = [] }: HeaderEdits,
  text: (value: Template) => string,
  context: RuleContext,
): Lines {
  const write =
    (action: string) =>
    ({ name, value }: Header) => {
      context.spell(name)
      const mayBeEmpty =
        typeof value !== 'string' && value.every((part) => typeof part !== 'string' && !neverEmpty.has(part.of))
      if (!mayBeEmpty) return [`${when} ${action}-header ${word(name)} ${text(value)}`]
      return [
        `${when} set-var-fmt(txn.value) ${text(value)}`,
        action === 'set' && `${when} del-header ${word(name)}`,
        `${when} add-header ${word(name)} %[var(txn.value)] if { var(txn.value) -m len gt 0 }`,
      ]
    }
  return [
    ...remove.map((name) => `${when} del-header ${word(name)}`),
    ...set.flatMap(write('set')),
    ...add.flatMap(write('add')),
  ]
}
