/** Requests to a site's log. Any server of the site responds to those of other sites. */
import type { SiteLog } from '../../../../mesh/site-log/site-log.ts'
import { StoreError, type StoreErrorCode } from '../../../../mesh/store/store.ts'
import { PeerCall } from '../../../framework/peer-rpc.ts'
import type { RecordChange, SiteLogClient, SiteRecord } from '../../../framework/state/site-logs.ts'
import type { Needs } from './needs.ts'
import { serversOf } from './site-facts.ts'

type Operation = { prefix: string } | { changes: readonly RecordChange[] }
type Request = { site: string; generation: number } & Operation
type Response = { records?: SiteRecord[]; version?: number; error?: Pick<StoreError, 'code' | 'message' | 'detail'> }

const siteLogCall = new PeerCall<Request, Response>('site-log-request', 12_000)
/** Another server is asked too if the first has not responded by then. */
const staggerMs = 1000
/** Matches no key, so that the request only finds a server with a quorum. */
const nothing = { prefix: '\0' }

const refusal = (code: StoreErrorCode, message: string): Response => ({ error: { code, message, detail: {} } })

function checked(response: Response): Response {
  const { error } = response
  if (error) throw new StoreError(error.code, error.message, error.detail)
  return response
}

async function respond(log: SiteLog | undefined, request: Request): Promise<Response> {
  const { site, generation } = request
  if (log?.status.site !== site || log.status.generation !== generation)
    return refusal('NoQuorum', `the log of site ${site} is not running`)
  try {
    if ('changes' in request) return { version: await log.commit(request.changes) }
    await log.barrier()
    return { records: log.records.list(request.prefix) }
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    return { error: { code: error.code, message: error.message, detail: error.detail } }
  }
}

/** Serves this node's log, and returns the function that creates clients for any site. */
export function connectSiteLogs(
  node: Needs,
  own: () => SiteLog | undefined,
): (site: string, generation: number) => SiteLogClient {
  const { tunnels, links } = node.mesh
  const lastResponder = new Map<string, string>()
  siteLogCall.serve(tunnels, (request) => respond(own(), request))

  async function read(request: Request): Promise<{ key: string; response: Response }> {
    const { site } = request
    const keys = serversOf(node, site)
      .flatMap((name) => node.cluster.membership.nodeNamed(name)?.key ?? [])
      .filter((key) => key !== links.self)
      .sort((a, b) => Number(b === lastResponder.get(site)) - Number(a === lastResponder.get(site)))
    let isSettled = false
    const ask = async (key: string, afterMs: number) => {
      await Bun.sleep(afterMs)
      return { key, response: isSettled ? {} : checked(await siteLogCall.ask(tunnels, key, request)) }
    }
    const attempts = keys.map((key, place) => ask(key, place * staggerMs))
    // A survivor refuses while it takes over, and has a quorum long before the request to its dead partner times out.
    const repeated = attempts.map((attempt, place) => attempt.catch(() => ask(keys[place]!, staggerMs)))
    const first = await Promise.race([Promise.any(attempts), Promise.any(repeated)]).catch(() => undefined)
    isSettled = true
    if (!first) throw new StoreError('NoQuorum', `site ${site} is unreachable, or its log has no quorum`)
    lastResponder.set(site, first.key)
    return first
  }

  return (site, generation) => {
    async function ask(operation: Operation): Promise<Response> {
      const request = { site, generation, ...operation }
      if (own()?.status.site === site) return checked(await respond(own(), request))
      if ('prefix' in operation) return (await read(request)).response
      const { key } = await read({ site, generation, ...nothing })
      return checked(
        await siteLogCall.ask(tunnels, key, request).catch(({ message }: Error) => refusal('Unknown', message)),
      )
    }
    return {
      generation,
      list: async <Value>(prefix: string) => (await ask({ prefix })).records as SiteRecord<Value>[],
      commit: async (changes) => (await ask({ changes })).version!,
    }
  }
}
