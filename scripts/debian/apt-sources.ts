/** The addresses that may be Debian mirrors, and their proxies, from SKEIN_DEBIAN_MIRROR or apt's configuration. */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Download, withoutLogin } from './download.ts'

/** What a program prints, or nothing on a machine without apt. */
function ask(command: string[]): { output: string; error: string } {
  if (Bun.which(command[0]!) === null) return { output: '', error: '' }
  const { stdout, stderr, success } = Bun.spawnSync(command, { env: { ...process.env, LC_ALL: 'C' } })
  return { output: stdout.toString(), error: success ? '' : stderr.toString() }
}

/** apt itself lists the index files that it would fetch, so every form of sources file is understood. */
export function aptIndexUris(): string {
  const { output, error } = ask(['apt-get', 'update', '--print-uris'])
  if (output !== '' || error === '') return output
  const report = error.replace(/\S+/g, withoutLogin)
  throw new Error(`apt cannot read its sources:\n${report}Correct them, or set SKEIN_DEBIAN_MIRROR.`)
}

/** The addresses in SKEIN_DEBIAN_MIRROR. A malformed one is not quoted, because a password in it cannot be told apart. */
export function namedMirrors(setting: string = process.env.SKEIN_DEBIAN_MIRROR ?? ''): string[] | undefined {
  const addresses = setting.match(/\S+/g) ?? undefined
  const isValid = (address: string) => {
    const url = URL.parse(address)
    if (url?.protocol === 'file:') return true
    return url !== null && /^https?:\/\//.test(address) && !withoutLogin(address).includes('@')
  }
  const wrong = addresses?.findIndex((address) => !isValid(address)) ?? -1
  if (wrong < 0) return addresses
  throw new Error(
    `address ${wrong + 1} of SKEIN_DEBIAN_MIRROR is not an http://, https:// or file: URL. Percent-encode special characters in a password.`,
  )
}

/** A `mirror+` source names a file with one address on each line, which attributes may follow. */
async function expand(uri: string, download: Download): Promise<string[]> {
  const list = /^mirror(?:\+|(?=:))(.*?)\/*$/.exec(uri)?.[1]?.replace(/^:/, 'http:')
  if (list === undefined) return [uri.replace(/^copy:/, 'file:')]
  // A list that cannot be read leaves the other sources to be tried.
  const text = await download(list, { attempts: 1 }).catch(() => undefined)
  return `${text ?? ''}`.match(/^[^#\s]+/gm) ?? []
}

/**
 * The repositories that have the component `main`. Those with `debian` in their path come first, so that a vendor's
 * server is usually not asked at all. The order is only a guess: the signature decides.
 */
export async function mirrorCandidates(indexUris: string, download: Download): Promise<string[]> {
  const sources = new Set(Array.from(indexUris.matchAll(/^'([^']+?\/)dists\/[^']+\/main\//gm), ([, uri]) => uri!))
  const addresses = (await Promise.all([...sources].map((uri) => expand(uri, download)))).flat()
  const usable = [...new Set(addresses)].filter((address) => /^(https?|file):/.test(address))
  const rank = (address: string) => Number(!/\/debian[^/.]*\/?$/.test(address))
  return usable.sort((a, b) => rank(a) - rank(b))
}

/**
 * On Ubuntu, whose apt sources have no Debian mirror: Debian's own addresses, from the package python-apt-common.
 * Other systems get none, so that Debian with a private mirror contacts no other host.
 */
export function defaultMirrors(root = '/'): string[] {
  const read = (path: string) => (existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : '')
  if (!/^ID(_LIKE)?=.*ubuntu/m.test(read('etc/os-release'))) return []
  return [...new Set(read('usr/share/python-apt/templates/Debian.info').match(/(?<=^BaseURI: )http\S+/gm))]
}

/** The proxy that apt uses for an address. `settings` is the output of `apt-config dump`. */
export function aptProxy(settings: string = ask(['apt-config', 'dump']).output): (url: URL) => string | undefined {
  const values = new Map(
    Array.from(settings.matchAll(/^Acquire::(https?::Proxy\S*) "(.+)";$/gim), ([, key, value]) => [
      key!.toLowerCase(),
      value!,
    ]),
  )
  return ({ protocol, hostname }) => {
    const keys = [protocol, 'http:'].flatMap((scheme) => [`${scheme}:proxy::${hostname}`, `${scheme}:proxy`])
    const proxy = keys.map((key) => values.get(key)).find((value) => value !== undefined)
    return proxy?.startsWith('http') ? proxy : undefined
  }
}
