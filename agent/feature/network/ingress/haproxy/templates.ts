/** Translates templates into HAProxy's log format. No variable can produce a line break. */
import { partsOf, type RequestValue, type Template, type Variable } from '../model/template.ts'
import { type Lines, literal, word } from './syntax.ts'

const samples: Record<RequestValue, string> = {
  scheme: 'var(txn.scheme)',
  host: 'var(txn.host)',
  authority: 'var(txn.authority)',
  port: 'req.fhdr(x-forwarded-port)',
  method: 'method',
  client: 'src',
  target: 'var(txn.target)',
  escapedTarget: 'var(txn.target),url_enc',
  currentTarget: 'pathq',
  path: 'var(txn.path),lua.escape(path)',
  query: 'query',
  questionMark: 'query,length,iif(?,)',
  requestId: 'var(txn.id)',
  receivedForwardedFor: 'var(txn.chain)',
  user: 'http_auth_user,lua.escape(path)',
  certificateStatus: 'var(txn.certificate)',
  certificateSubject: 'ssl_c_s_dn(,0,rfc2253)',
  certificateIssuer: 'ssl_c_i_dn(,0,rfc2253)',
  escapedCertificate: 'ssl_c_der,base64,lua.pem,url_enc',
}
const named = { header: 'req.fhdr', cookie: 'req.cook', parameter: 'url_param' }

function sample(variable: Variable, groups: string): string {
  if (variable.of === 'group') return `var(txn.${groups}${variable.number})`
  return 'name' in variable ? `${named[variable.of]}(${word(variable.name)})` : samples[variable.of]
}

/** @param groups the prefix of the variables that hold the groups */
export const format = (template: Template, groups = 'capture'): string =>
  partsOf(template)
    .map((part) => (typeof part === 'string' ? literal(part) : `%[${sample(part, groups)}]`))
    .join('') || literal('')

const definitions = {
  authority: ['set-var(txn.authority) req.fhdr(host)'],
  target: ['set-var(txn.target) pathq'],
  path: ['set-var(txn.path,ifnotset) path'],
  id: ['set-var(txn.id,ifnotempty) req.fhdr(x-request-id)', 'set-var(txn.id,ifnotset) uuid,sha1,bytes(0,16),hex,lower'],
}

/** Puts the definitions of the variables that the rules use before them. Other routes do not pay for those. */
export function withVariables(rules: Lines): Lines {
  const text = rules.join()
  const used = Object.entries(definitions).filter(([name]) => text.includes(`var(txn.${name})`))
  return [...used.flatMap(([, actions]) => actions.map((action) => `http-request ${action}`)), ...rules]
}
