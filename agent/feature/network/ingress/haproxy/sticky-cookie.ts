/**
 * Session affinity. Several backends can share one cookie, so its value lists the pods that the client has been given,
 * the newest first and separated by dots. Each backend uses the first that is its own.
 */
import { escapedPattern } from '../model/checks.ts'
import { digestOf, type StickyCookie, type Upstream } from '../model/model.ts'
import { type Lines, literal, regex, urlText, word } from './syntax.ts'

/** The option of a server that names it in the cookie. */
export const cookieOption = ({ name }: Upstream, endpoint: string): string => ` cookie ${digestOf(name + endpoint)}`

export function stickyRules(cookie: StickyCookie): Lines {
  const { name, path, maxAgeSeconds, isSecure, allowsScripts, sameSite, domain } = cookie
  const attributes = Object.entries({
    Path: path && urlText(path),
    'Max-Age': maxAgeSeconds,
    SameSite: sameSite,
    Domain: domain,
  })
    .filter(([, value]) => value)
    .map(([key, value]) => ` attr ${word(`${key}=${value}`)}`)
  const inserted = regex(`^(${escapedPattern(name)}=[0-9a-f]+)(;.*)?$`)
  return [
    `cookie ${word(name)} insert indirect nocache${allowsScripts ? '' : ' httponly'}${isSecure ? ' secure' : ''}${attributes.join('')}`,
    `http-request lua.split-sticky-cookie ${word(name)} if { req.cook(${word(name)}) -m found }`,
    `http-after-response replace-header set-cookie ${inserted} ${literal('\\1.')}%[var(txn.pods)]${literal('\\2')} if { var(txn.pods) -m found }`,
  ]
}
