/** Many applications read `X_Real_IP` as `X-Real-IP`, so a header that the proxy sets or removes must not arrive in another spelling. */
import { type Lines, word } from './syntax.ts'

const isOdd = '{ var(txn.odd) -m found }'

/** For a frontend. Most requests have only names of letters, digits and hyphens, and then need no Lua. */
export const findOddNames = `http-request set-var(txn.odd) bool(1) if { req.hdr_names -m reg ${word('[^a-z0-9,-]')} }`

/** Removes the request headers that differ from one of these names only in their punctuation. */
export function removeOtherSpellings(names: readonly string[]): Lines {
  const list = names.filter((name) => /[^a-z0-9]/i.test(name)).join()
  if (!list) return []
  const when = /[^a-z0-9,-]/i.test(list) ? 'TRUE' : isOdd
  return [
    `http-request unset-var(txn.cleaned) if ${when}`,
    `http-request lua.remove-other-spellings ${word(`,${list.toLowerCase()}`)} if ${when}`,
    `http-request deny status 500 if ${when} !{ var(txn.cleaned) -m found }`,
  ]
}
