import { addAbortListener } from 'node:events'
import { Duplex } from 'node:stream'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import type { Tunnel } from '../../../../../mesh/tunnel/tunnels.ts'
import type { EntryChoice } from '../../../../framework/command/cluster-connection.ts'
import { CommandError } from '../../../../framework/command.ts'
import type { ApiAddress } from '../protocol/api-address.ts'
import type { StreamRequest } from '../protocol/messages.ts'
import { createDialler } from './dialler.ts'
import { DirectoryCache, defaultCacheDirectory } from './directory-cache.ts'
import { entryNodes } from './entry-nodes.ts'
import { type ProfileParts, profileOf } from './profile.ts'
import { Uplink } from './uplink.ts'

/** Connections to the API for a single command, which need neither root nor `skein connect up`. */
export interface ApiTunnel {
  /** The keys of the nodes in the profile's file. */
  nodeKeys: string[]
  /** Connects to the API, unless another destination is given. Rejects with CommandError. */
  dial(signal: AbortSignal, destination?: StreamRequest): Promise<Duplex>
  close(): Promise<void>
}

/** Keeps a session with one node from the first `dial`, and finds a node again when that session ends. */
export async function openApiTunnel(
  parts: ProfileParts,
  api: ApiAddress,
  env: NodeJS.ProcessEnv,
  entry: EntryChoice = {},
): Promise<ApiTunnel> {
  const profile = profileOf(parts)
  const cache = new DirectoryCache(defaultCacheDirectory(env), profile, silentLogger)
  const cached = await cache.read()
  const nodes = entryNodes(profile.directory.nodes, cached.nodes, entry)
  // A node's welcome must not widen the choice.
  const isChosen = Object.values(entry).some(Boolean)
  const mayDial = ({ key }: { key: string }) => !isChosen || nodes.some((node) => node.key === key)
  let problem: string | undefined = 'no node responds'
  const uplink = new Uplink({
    profile: { ...profile, directory: { ...cached, nodes } },
    createDialler: (known) =>
      createDialler(profile.keyPair, { ...known, nodes: known.nodes.filter(mayDial) }, silentLogger),
    updated: ({ directory }) => entry.distrustsCache || cache.save(directory),
    connected() {
      problem = undefined
    },
    disconnected(reason) {
      problem = reason
    },
  })
  let running: Promise<void> | undefined
  return {
    nodeKeys: profile.directory.nodes.map(({ key }) => key),
    async dial(signal, destination = { type: 'tcp', ...api }) {
      // `open` reports a refusal too.
      running ??= uplink.run().catch(() => {})
      uplink.retryNow()
      const opening = uplink.open(destination)
      const aborted = Promise.withResolvers<never>()
      using _ = addAbortListener(signal, () => aborted.reject(signal.reason))
      try {
        return duplexOf(await Promise.race([opening, aborted.promise]))
      } catch (error) {
        void Promise.allSettled([opening.then((late) => late.destroy())])
        if (error instanceof CommandError) throw error
        const advice = entry.avoided?.length
          ? `this command must not go through ${entry.avoided.join(' or ')}, so run it where another node can be reached`
          : 'check the network, and that skein connect list on a node shows this profile'
        throw new CommandError(problem ? `${problem}: ${advice}` : (error as Error).message)
      }
    },
    async close() {
      uplink.stop()
      await Promise.all([running, cache.flush()])
    },
  }
}

/** node:tls does not take the streams of streamx. */
function duplexOf(tunnel: Tunnel): Duplex {
  const duplex = new Duplex({
    read: () => void tunnel.resume(),
    write: (bytes, _encoding, done) => void (tunnel.write(bytes) ? done() : tunnel.once('drain', () => done())),
    destroy(error, done) {
      tunnel.destroy()
      done(error)
    },
  })
  tunnel.on('data', (bytes) => duplex.push(bytes) || tunnel.pause())
  // HTTP notices a truncated response.
  for (const event of ['end', 'close'] as const) tunnel.on(event, () => duplex.push(null))
  return duplex
}
