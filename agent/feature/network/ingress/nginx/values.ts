/** The value syntax of ingress-nginx's annotations and ConfigMap keys. Each parser throws ValidationError. */
import { isRange } from '../../../../../api/schema/warning/ingress-access.ts'
import { list } from '../model/annotation-reader.ts'
import { checkedHeaders, checkedNumber, checkedText, quoted, ValidationError } from '../model/checks.ts'
import type { Header, RequestValue, Template, Variable } from '../model/template.ts'

/** nginx's variables, by what they stand for. */
export const variableNames: Partial<Record<RequestValue, string[]>> = {
  scheme: ['scheme', 'pass_access_scheme'],
  host: ['host', 'server_name'],
  authority: ['http_host', 'best_http_host'],
  port: ['server_port', 'pass_port', 'pass_server_port'],
  method: ['request_method'],
  client: ['remote_addr', 'binary_remote_addr', 'the_real_ip', 'proxy_add_x_forwarded_for'],
  target: ['request_uri'],
  escapedTarget: ['escaped_request_uri'],
  path: ['uri', 'document_uri'],
  query: ['args', 'query_string'],
  questionMark: ['is_args'],
  requestId: ['req_id', 'request_id'],
  receivedForwardedFor: ['http_x_forwarded_for'],
  user: ['remote_user'],
  certificateStatus: ['ssl_client_verify'],
  certificateSubject: ['ssl_client_s_dn'],
  certificateIssuer: ['ssl_client_i_dn'],
  escapedCertificate: ['ssl_client_escaped_cert'],
}

const maxVariables = 16
const maxHeaders = 32

/** @param constants variables whose values are known before any request */
export function template(text: string, constants: Readonly<Record<string, string>> = {}): Template {
  const pieces = checkedText(text).split(/\$([1-9]|\{\w{1,64}\}|[a-zA-Z_]\w{0,63})/)
  if (pieces.length > 2 * maxVariables + 1) throw new ValidationError(`it has more than ${maxVariables} variables`)
  const parts = pieces.map((piece, at) => (at % 2 ? variable(piece.replace(/[{}]/g, ''), constants) : piece))
  return parts.every((part) => typeof part === 'string') ? parts.join('') : parts.filter(Boolean)
}

function variable(name: string, constants: Readonly<Record<string, string>>): string | Variable {
  if (Object.hasOwn(constants, name)) return constants[name]!
  if (name === 'literal_dollar') return '$'
  if (/^[1-9]$/.test(name)) return { of: 'group', number: Number(name) }
  const known = Object.entries(variableNames).find(([, names]) => names.includes(name.toLowerCase()))
  if (known) return { of: known[0] as RequestValue }
  const [, kind, rest] = /^(http|cookie|arg)_(\w+)$/.exec(name) ?? []
  if (!rest) throw new ValidationError(`the nginx variable $${name} is not supported`)
  if (kind === 'http') return { of: 'header', name: rest.replaceAll('_', '-') }
  return { of: kind === 'arg' ? 'parameter' : 'cookie', name: rest }
}

export function headers(
  values: Readonly<Record<string, string>>,
  parse: (text: string) => Template = template,
): Header[] {
  const set = few(Object.entries(values)).map(([name, value]) => ({ name, value: parse(value.trim()) }))
  return checkedHeaders({ set }).set
}

/** In nginx, setting a header to the empty string removes it. */
export const setOrRemove = (all: Header[]) => ({
  set: all.filter(({ value }) => value !== ''),
  remove: all.filter(({ value }) => value === '').map(({ name }) => name),
})

export function few<T>(items: T[]): T[] {
  if (items.length > maxHeaders) throw new ValidationError(`it has more than ${maxHeaders} entries`)
  return items
}

export const headerNames = (text: string): string[] => checkedHeaders({ remove: few(list(text)) }).remove

export function ranges(text: string): string[] {
  const all = list(text.toLowerCase())
  const bad = all.find((range) => !isRange(range))
  if (bad) throw new ValidationError(`${quoted(bad)} is not an address or a range like 192.0.2.0/24`)
  return all
}

export const errorStatus = (text: string): number => checkedNumber(Number(text), 400, 599)

/** 0 is no limit. */
export function sizeBytes(text: string): number {
  const [, digits, unit] = /^(\d+)([kmg]?)$/.exec(text.toLowerCase()) ?? []
  if (!digits) throw new ValidationError(`${quoted(text)} is not a size such as 512k, 8m or 1g`)
  return Math.min(Number.MAX_SAFE_INTEGER, Number(digits) * 1024 ** ['', 'k', 'm', 'g'].indexOf(unit!))
}

export function milliseconds(text: string): number {
  if (!/^[1-9]\d*s?$/.test(text)) throw new ValidationError(`${quoted(text)} is not a number of seconds`)
  return Number.parseInt(text, 10) * 1000
}
