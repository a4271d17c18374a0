/** The Middlewares that change the path or redirect. */

import type { Fields } from '../../../../framework/fields/fields.ts'
import { checkedName, checkedNumber, checkedText, escapedPattern, ValidationError } from '../model/checks.ts'
import type { RequestPolicy, Substitution } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'

/** The names of a pattern's groups in order, with empty text for a group without a name. */
function groupNames(pattern: string): string[] {
  const tokens = [...pattern.matchAll(/\\.|\[(?:\\.|[^\]\\])*\]?|\((?:\?P?<(\w{1,32})>|\??)/g)]
  return tokens.filter(([text]) => text.startsWith('(') && text !== '(?').map(([, name = '']) => name)
}

/** In Go's replacement syntax a group that does not exist gives empty text. */
function replacing(options: Fields, sources: Sources): Substitution {
  // Go skips an empty match right after another match. There HAProxy's subject begins anew, but `^` does not match.
  const pattern = sources.pattern(`(?:${options.required('regex').trim()})(?:(?!\\A)|^)`, 'anywhere')
  const names = groupNames(pattern)
  const parts = checkedText(options.text('replacement')?.trim() ?? '', 1024).split(/(\$\$|\$\w+|\$\{\w+\})/)
  const to = parts.map((part, index) => {
    if (index % 2 === 0) return part
    if (part === '$$') return '$'
    const name = part.replace(/\W/g, '')
    const number = /^\d+$/.test(name) ? Number(name) : names.indexOf(name) + 1 || Number.POSITIVE_INFINITY
    if (number > names.length) return ''
    if (number > 9) throw new ValidationError('a replacement can use only the first nine groups')
    return number
  })
  return { pattern, to }
}

const permanence = (isPermanent?: boolean) => (isPermanent ? 'permanent' : 'temporary')

export function schemeRedirect(scheme: string, isPermanent?: boolean, port?: number): Substitution {
  const usual = scheme === 'https' ? 443 : 80
  return {
    pattern: `^(?!${escapedPattern(scheme)}://[^/]*:${port ?? usual}/)https?://(\\[[^/\\]]*\\]|[^/:]*)(?::\\d*)?(.*)`,
    to: [`${scheme}://`, 1, port && port !== usual ? `:${port}` : '', 2],
    redirect: permanence(isPermanent),
  }
}

function stripping(patterns: string[], sources: Sources): RequestPolicy {
  if (patterns.length === 0) return {}
  // The rest is matched too, so that only one prefix is removed.
  const pattern = sources.pattern(
    `^((?n)${patterns.map((one) => `(?:${one.replace(/\(\?P?<\w{1,32}>/g, '(')})`).join('|')})(.*)`,
    'anywhere',
  )
  return { substitution: { pattern, to: [2], groupHeader: 'X-Forwarded-Prefix' } }
}

const pathHeader = 'X-Replaced-Path'

export const pathMiddlewares: Record<string, (options: Fields, context: { sources: Sources }) => RequestPolicy> = {
  addPrefix: (options) => ({ substitution: { pattern: '^(.+)', to: [options.required('prefix'), 1] } }),
  stripPrefix: (options, { sources }) =>
    stripping(
      options.texts('prefixes').map((one) => escapedPattern(encodeURI(one.toWellFormed()))),
      sources,
    ),
  stripPrefixRegex: (options, { sources }) => stripping(options.texts('regex'), sources),
  replacePath: (options) => ({ substitution: { pattern: '^.+', to: [options.required('path')], pathHeader } }),
  replacePathRegex: (options, { sources }) => ({ substitution: { ...replacing(options, sources), pathHeader } }),
  redirectRegex: (options, { sources }) => ({
    substitution: { ...replacing(options, sources), redirect: permanence(options.flag('permanent')) },
  }),
  redirectScheme(options) {
    const port = options.text('port') ? checkedNumber(Number(options.text('port')), 1, 65_535) : undefined
    return { substitution: schemeRedirect(checkedName(options.required('scheme')), options.flag('permanent'), port) }
  },
}
