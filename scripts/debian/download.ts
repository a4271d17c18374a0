/** Reads files of a package repository by HTTP, HTTPS or from a local directory. */

import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'

/** Resolves to undefined if the repository has no such file, and throws if it does not answer. */
export type Download = (url: string, options?: { attempts: number }) => Promise<Buffer | undefined>

/** A transfer may take long on a slow line, so only the time without any data is limited. */
const silenceMs = 60_000

/** For messages: a mirror's address may contain a password. */
export const withoutLogin = (url: string): string => url.replace(/\/\/[^/]*@/, '//')

async function get(address: string, proxy: string | undefined): Promise<Buffer | undefined> {
  const { username, password } = new URL(address)
  const login = Buffer.from(decodeURIComponent(`${username}:${password}`)).toString('base64')
  const abort = new AbortController()
  const timer = setTimeout(() => abort.abort(new Error(`no data for ${silenceMs / 1000} s`)), silenceMs)
  try {
    const response = await fetch(withoutLogin(address), {
      headers: username ? { authorization: `Basic ${login}` } : {},
      signal: abort.signal,
      proxy,
    })
    // Object stores and some caches answer 403 for a file that they do not have.
    if ([403, 404, 410].includes(response.status)) return undefined
    if (!response.ok) throw new Error(`HTTP status ${response.status}`)
    const chunks: Uint8Array[] = []
    for await (const chunk of response.body ?? []) {
      chunks.push(chunk)
      timer.refresh()
    }
    return Buffer.concat(chunks)
  } finally {
    clearTimeout(timer)
  }
}

/** `proxyFor` may name a proxy for an address. Otherwise the usual environment variables apply. */
export function downloader(proxyFor: (url: URL) => string | undefined = () => undefined): Download {
  return async (url, { attempts } = { attempts: 4 }) => {
    for (let attempt = 1; ; attempt++) {
      try {
        if (url.startsWith('file:')) return await readFile(fileURLToPath(url))
        return await get(url, proxyFor(new URL(url)))
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
        if (attempt >= attempts) throw new Error(`cannot download ${withoutLogin(url)}: ${(error as Error).message}`)
        await Bun.sleep(attempt * 1000)
      }
    }
  }
}
