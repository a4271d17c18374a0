import { statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { type OutboundResponse, request } from '../../../../../mesh/outbound/request.ts'
import { CommandError, usageStatus } from '../../../../framework/command.ts'
import { manifestName, maxManifestBytes, signatureName } from '../../../../release/manifest.ts'
import { urlProblem } from '../model/settings.ts'
import type { SignedManifest } from '../shared/kind.ts'
import { urlOf } from '../transfer/download.ts'

const limits = { timeoutMs: 60_000, maxBytes: maxManifestBytes, maxRedirects: 10 }

const unreadable = (place: string, error: unknown) =>
  new CommandError(`cannot read ${place}: ${(error as Error).message}`)

/** Names the host, which after a redirect is not that of the user's URL. */
function refusal({ status, url }: OutboundResponse): Error {
  const advice = "; name the public directory of the release's files, which on GitHub ends with releases/download/TAG"
  return new Error(`HTTP status ${status} from ${new URL(url).host}${status === 404 ? advice : ''}`)
}

/** Reads a small text file or URL. */
export async function readText(place: string, isUrl = false): Promise<string> {
  try {
    const response = isUrl ? await request(place, limits) : undefined
    if (response?.ok === false) throw refusal(response)
    let bytes = Buffer.alloc(0)
    for await (const part of response ? response.body : Bun.file(place).stream()) {
      bytes = Buffer.concat([bytes, part])
      if (bytes.length > maxManifestBytes) throw new Error(`it is larger than ${maxManifestBytes} bytes`)
    }
    return bytes.toString()
  } catch (error) {
    throw unreadable(place, error)
  }
}

/**
 * Nodes may download days later, when an address such as GitHub's `latest/download` has moved on to another release.
 * So this follows the manifest's redirects within the server. Those to other servers or with a query may expire.
 */
async function permanentUrl(directory: string, redirectsLeft: number = limits.maxRedirects): Promise<string> {
  const url = new URL(urlOf(directory, manifestName))
  using response = await request(url, { ...limits, maxRedirects: 0 }).catch((error) => {
    throw unreadable(url.href, error)
  })
  if (response.status >= 400) throw unreadable(url.href, refusal(response))
  const next = URL.parse(response.headers.get('location') ?? '', url.href)
  if (redirectsLeft === 0 || next?.origin !== url.origin || next.href === url.href) return directory
  if (urlProblem(next.href) || !next.href.endsWith(`/${manifestName}`)) return directory
  return permanentUrl(next.href.slice(0, -manifestName.length), redirectsLeft - 1)
}

/** `source` is a release's directory or a file in it, or the URL of the directory or of its manifest. */
export async function readRelease(source: string): Promise<SignedManifest & { url?: string; directory?: string }> {
  if (source.includes('://')) {
    const problem = urlProblem(source)
    if (problem) throw new CommandError(problem, usageStatus)
    const url = await permanentUrl(source.endsWith(`/${manifestName}`) ? source.slice(0, -manifestName.length) : source)
    const read = (name: string) => readText(urlOf(url, name), true)
    return { url, manifest: await read(manifestName), signature: await read(signatureName) }
  }
  const stat = statSync(source, { throwIfNoEntry: false })
  if (!stat) throw new CommandError(`${source} does not exist: name a release's directory or URL`)
  const directory = resolve(stat.isDirectory() ? source : dirname(source))
  const read = (name: string) => {
    if (statSync(join(directory, name), { throwIfNoEntry: false })) return readText(join(directory, name))
    throw new CommandError(`${directory} has no ${name}: copy the whole signed release, or build it with --sign`)
  }
  return { directory, manifest: await read(manifestName), signature: await read(signatureName) }
}
