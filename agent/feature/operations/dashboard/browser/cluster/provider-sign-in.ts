/** The browser's part of signing in at an OIDC provider. It never sees a token. */
import { requestNode, sessionSecret } from './request.ts'

const storageKey = 'skein-sign-in'

export const providerNames = async (): Promise<string[]> =>
  (await requestNode<{ names: string[] }>('/session/providers')).names

export async function leaveForProvider(name: string): Promise<void> {
  const { url, attempt } = await requestNode<{ url: string; attempt: string }>('/session/providers/begin', {
    body: { name },
  })
  sessionStorage.setItem(storageKey, JSON.stringify({ attempt, hash: location.hash }))
  location.assign(url)
}

/** If the provider has sent this tab back, signs in and returns to the page that the user had asked for. */
export async function returnFromProvider(): Promise<void> {
  const query = location.search
  if (!new URLSearchParams(query).has('state')) return
  const { attempt, hash = '' } = JSON.parse(sessionStorage.getItem(storageKey) ?? '{}')
  sessionStorage.removeItem(storageKey)
  history.replaceState(null, '', `/${hash}`)
  dispatchEvent(new Event('hashchange'))
  if (!attempt) return
  sessionSecret.set(
    (await requestNode<{ secret: string }>('/session/providers/finish', { body: { attempt, query } })).secret,
  )
}
