import type { Clock } from '../../mesh/clock/clock.ts'
import type { Logger } from '../../mesh/logger/logger.ts'
import type { Store } from '../../mesh/store/store.ts'
import { hostClaims } from '../admission/host-claims.ts'
import { namespaceLifecycle } from '../admission/namespace-lifecycle.ts'
import { objectChecks } from '../admission/object-checks.ts'
import { boundNamespaces } from '../admission/site/bound-namespaces.ts'
import type { Client } from '../client/client.ts'
import { CustomResources } from '../custom/custom-resources.ts'
import { builtInResources } from '../kind/built-in.ts'
import { finalize } from '../kind/namespace-finalize.ts'
import { bindPod } from '../kind/pod/binding.ts'
import { evictPod } from '../kind/pod/eviction.ts'
import type { ServiceRanges } from '../kind/service/allocation.ts'
import type { EdgeConfigMaps } from '../object/edge-node.ts'
import type { ObjectCheck } from '../object/object-check.ts'
import { Admission } from '../resource/admission.ts'
import { Registry } from '../resource/registry.ts'
import { SubresourceActions } from '../resource/write/subresource.ts'
import type { CustomResourceDefinition } from '../schema/generated/types/apiextensions-v1.ts'
import { createClient } from './in-process-client.ts'

interface LocalApiOptions {
  store: Store
  clock: Clock
  log: Logger
  /** Names this peer in the history's authors. */
  peer: string
  /** Default 10.43.0.0/16 and 30000-32767. */
  ranges?: ServiceRanges
  /** Extra validation for the process's own settings objects. */
  checks?: readonly ObjectCheck[]
  edgeConfigMaps?: EdgeConfigMaps
  /** CRDs whose kinds are served before they are stored. Admission must store the CRD before its first object. */
  standInCrds?: readonly CustomResourceDefinition[]
}

/** The API of this process without a socket: what the server serves, and what `agent/` parts and their tests use. */
export interface LocalApi {
  registry: Registry
  actions: SubresourceActions
  /** A client that writes as this user, e.g. `system:serviceaccount:kube-system:deployment-controller`. */
  client(user: string): Client
  stop(): Promise<void>
}

const defaultRanges: ServiceRanges = { clusterCidr: '10.43.0.0/16', nodePorts: { from: 30000, to: 32767 } }

/** Loads the state and follows it. Does not close the store on `stop`. */
export async function startLocalApi(options: LocalApiOptions): Promise<LocalApi> {
  const { store, clock, log, peer, ranges = defaultRanges, checks = [] } = options
  const registry = new Registry({
    store,
    clock,
    log,
    peer,
    edgeConfigMaps: options.edgeConfigMaps,
    resources: builtInResources(ranges),
    admission: new Admission([namespaceLifecycle, hostClaims, boundNamespaces, objectChecks(checks)]),
  })
  const actions = new SubresourceActions()
    .add('', 'pods', 'binding', bindPod)
    .add('', 'pods', 'eviction', evictPod)
    .add('', 'namespaces', 'finalize', finalize)
  await registry.start()
  const custom = new CustomResources(registry, options.standInCrds)
  const stop = async () => {
    custom.stop()
    await registry.stop()
  }
  return { registry, actions, client: (user) => createClient(registry, actions, user), stop }
}
