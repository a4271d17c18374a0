import { Live, remembered } from './live.ts'

function readRoute(): string[] {
  try {
    return location.hash.split('/').slice(1).map(decodeURIComponent)
  } catch {
    // A damaged link leads to the first view.
    return []
  }
}

/** The URL's segments after `#/`. Anyone can send a browser to a URL, so a route must never change anything. */
export const route = new Live(readRoute())
addEventListener('hashchange', () => route.set(readRoute()))

export const linkTo = (...parts: string[]): string => `#/${parts.map(encodeURIComponent).join('/')}`

/** `kind`: its id, such as `deployments.apps`. */
export const linkToObject = (kind: string, named: { namespace?: string; name?: string }, ...tab: string[]): string =>
  linkTo('object', kind, named.namespace || '-', named.name ?? '', ...tab)

/** `key`: `NAMESPACE/NAME`. */
export const linkToKey = (kind: string, key: string): string => linkTo('object', kind, ...key.split('/'))

/** Empty: all of them. */
export const chosenNamespace = remembered('namespace')
