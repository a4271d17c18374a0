/** Redirects and `rewrite-target`. */
import { checkedRedirect, checkedText } from '../model/checks.ts'
import type { Rewrite } from '../model/model.ts'
import type { Reading } from './reading.ts'

/** It is completed with the pattern of each path. */
export type PathRewrite = Omit<Rewrite, 'pattern'>

export function redirect(from: Reading): PathRewrite | undefined {
  const read = (kind: string, usual: number) => {
    const to = from.read(`${kind}-redirect`, from.template)
    if (!to) return undefined
    const redirectStatus = from.read(`${kind}-redirect-code`, (text) => checkedRedirect(Number(text))) ?? usual
    return { to, dropsQuery: true, redirectStatus } as const
  }
  return read('temporal', 302) ?? read('permanent', 301)
}

/** As in nginx's `rewrite`, a URL redirects, and the client's query is appended unless the target ends in `?`. */
export function rewriteTarget(from: Reading): PathRewrite | undefined {
  return from.read('rewrite-target', (text) => {
    const [path, ...query] = checkedText(text, 1024).replace(/\?$/, '').split('?')
    return {
      to: from.template(path!),
      query: query.length > 0 ? from.template(query.join('?')) : undefined,
      dropsQuery: text.endsWith('?'),
      redirectStatus: /^(https?:\/\/|\$scheme)/.test(text) ? 302 : undefined,
    } as const
  })
}
