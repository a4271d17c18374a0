import type { Clock } from '../../mesh/clock/clock.ts'
import type { Client } from '../client/client.ts'
import { ApiError } from '../object/api-error.ts'
import { unavailable } from '../object/status.ts'
import { DiskCache } from './disk-cache.ts'
import { PeerConnection, type PeerOptions } from './peer-connection.ts'
import { PodTokens } from './pod-tokens.ts'
import { RemoteResource } from './remote-resource.ts'
import { Replica } from './replica.ts'

export interface RemoteApiOptions extends PeerOptions {
  nodeName: string
  /** The file that holds the replica across restarts. Absent: nothing is saved. */
  cachePath?: string
  clock: Clock
}

/** The Kubernetes API on an edge node. */
export interface RemoteApi {
  /** Always acts as the node, also after `as` and `fenced`. */
  readonly client: Client
  readonly replica: Replica
  /** The peer that keeps the replica current. */
  readonly peer: string | undefined
  /** Why the cache file is out of date. */
  readonly cacheProblem: string | undefined
  /** Resolves once there is a state, from the cache file or a peer. Reads wait for it. Rejects at `stop`. */
  readonly loaded: Promise<void>
  /** Call this when `peers` has changed. It connects at once, and leaves a peer that is no longer listed. */
  wake(): void
  stop(): Promise<void>
}

/** Resolves once the cache file is read, without waiting for a peer. */
export async function openRemoteApi(options: RemoteApiOptions): Promise<RemoteApi> {
  const { nodeName, cachePath: path } = options
  const replica = new Replica()
  const loading = Promise.withResolvers<void>()
  const loaded = loading.promise
  // Nobody has to wait for it.
  loaded.catch(() => {})
  void replica.loaded.then(loading.resolve)
  const tokens = new PodTokens(replica, options.clock)
  const cache = path === undefined ? undefined : new DiskCache({ ...options, path }, replica, tokens)
  cache?.open()
  const connection = new PeerConnection(options, replica)
  const parts = { nodeName, replica, connection, tokens, loaded }
  const client: Client = {
    resource: (ref, namespace) => new RemoteResource(parts, ref, namespace),
    as: () => client,
    fenced: () => client,
    dependentsOf: () => Promise.reject(new ApiError(403, 'Forbidden', 'edge nodes may not look up dependents')),
  }
  return {
    client,
    replica,
    loaded,
    get peer() {
      return connection.peer
    },
    get cacheProblem() {
      return cache?.problem
    },
    wake: () => connection.wake(),
    async stop() {
      connection.stop()
      loading.reject(unavailable('this node is stopping'))
      await cache?.stop()
    },
  }
}
