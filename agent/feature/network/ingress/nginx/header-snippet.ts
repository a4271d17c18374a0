/** Most snippets only set headers. Those are translated; no snippet is ever run. */
import { nginxTokens } from '../../../../../api/schema/warning/ingress-snippet.ts'
import { quoted, ValidationError } from '../model/checks.ts'
import type { Header, HeaderEdits, Template } from '../model/template.ts'
import { few, headerNames, headers, setOrRemove } from './values.ts'

function* directives(snippet: string, ends = [';']): Generator<string[]> {
  let words: string[] = []
  for (const token of nginxTokens(`${snippet}\n;`)) {
    if (!ends.includes(token)) words.push(/^["']/.test(token) ? token.slice(1, -1).replace(/\\(["'\\])/g, '$1') : token)
    else if (words.length > 0) {
      yield words
      words = []
    }
  }
}

/** Throws ValidationError if the snippet does anything else, because its parts may depend on each other. */
export function headerSnippet(
  snippet: string,
  parse: (text: string) => Template,
): { request: Header[]; response: HeaderEdits[] } {
  const [request, response]: [Header[], HeaderEdits[]] = [[], []]
  for (const [directive = '', ...args] of few([...directives(snippet)])) {
    const [name = '', value = ''] = args
    // The usual WebSocket recipe, which the proxy does not need.
    if (
      directive === 'proxy_http_version' ||
      (directive === 'proxy_set_header' && /^(upgrade|connection)$/i.test(name))
    )
      continue
    if (directive === 'proxy_set_header' && args.length === 2) request.push(...headers({ [name]: value }, parse))
    else if (directive === 'add_header' && args.length >= 2) response.push({ add: headers({ [name]: value }, parse) })
    else if (directive === 'proxy_hide_header') response.unshift({ remove: headerNames(name) })
    else if (directive === 'more_clear_headers') response.push({ remove: headerNames(args.join()) })
    else if (directive === 'more_set_headers') {
      const pairs = args.map((line) => line.split(':')).map(([key, ...rest]) => [key!.trim(), rest.join(':')])
      response.push(setOrRemove(headers(Object.fromEntries(pairs), parse)))
    } else throw new ValidationError(`a snippet may only set headers, and this one has ${quoted(directive)}`)
  }
  return { request, response }
}

/** The proxy sets these itself, or a pod needs them and knows that they are the client's. */
const ordinaryHeaders = new Set(
  `host connection upgrade transfer-encoding cookie origin referer user-agent range x-real-ip x-request-id x-scheme
  x-forwarded-for x-forwarded-host x-forwarded-port x-forwarded-proto x-forwarded-scheme`.split(/\s+/),
)
const isOrdinary = (name: string) =>
  ordinaryHeaders.has(name) ||
  ['accept', 'content-', 'if-', 'sec-', 'ssl-client-'].some((start) => name.startsWith(start))

/**
 * The client's headers that a snippet replaces or clears, in lower case. Pods trust them, often as the user's name, so they
 * must be removed even if the snippet cannot be translated.
 */
export function replacedHeaders(snippet: string): string[] {
  const names = [...directives(snippet.toLowerCase(), [';', '{', '}'])]
    .flatMap(([directive, ...args]) => {
      if (directive === 'proxy_set_header') return [args.join(':')]
      return directive === 'more_set_input_headers' || directive === 'more_clear_input_headers' ? args : []
    })
    .flatMap((line) => {
      const name = line.split(':')[0]!.trim()
      const isPassedOn = line.match(/\$http_\w+/g)?.includes(`$http_${name.replaceAll('-', '_')}`)
      return /^\w[\w.-]{0,255}$/.test(name) && !isOrdinary(name) && !isPassedOn ? name : []
    })
  return [...new Set(names)].slice(0, 64)
}
