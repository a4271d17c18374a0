/** Most snippets only set headers. Those are translated; no snippet is ever run. */
import { nginxTokens } from '../../../../api/schema/warning/ingress-snippet.ts'
import { quoted, ValidationError } from '../model/checks.ts'
import type { Header, HeaderEdits, Template } from '../model/template.ts'
import { few, headerNames, headers, setOrRemove } from './values.ts'

function* directives(snippet: string): Generator<string[]> {
  let words: string[] = []
  for (const token of nginxTokens(`${snippet}\n;`)) {
    if (token !== ';') words.push(/^["']/.test(token) ? token.slice(1, -1).replace(/\\(["'\\])/g, '$1') : token)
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
