import { credentialCheck, type Revocations } from '../../../api/auth/revocations.ts'
import { ensureServiceCidr } from '../../../api/kind/service/service-cidr.ts'
import { LivenessWriter } from '../../../api/local/liveness-writer.ts'
import type { LocalApi } from '../../../api/local/local-api.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import type { LiveKeyring } from '../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../mesh/node/index.ts'
import type { ClusterAddresses } from '../../cluster/assignment/cluster-addresses.ts'
import { bootstrapCluster } from '../../cluster/bootstrap.ts'
import type { CoreOptions } from '../../cluster/component-options.ts'
import type { NodePodStreams } from '../../cluster/pod-stream/node-pod-streams.ts'
import { clusterAuthority, clusterCaBundle } from '../../cluster/signer.ts'
import { startControl } from '../../control/control.ts'
import { heardNodes } from '../../control/controller/node/heard-nodes.ts'
import type { ControlContext, ControllerFactory } from '../../control/controller-runtime/context.ts'
import { crdInstaller } from '../../control/controller-runtime/crd-installer.ts'
import type { UserCertificates } from '../../feature/access/users/index.ts'
import type { Feature, Started } from '../../framework/feature.ts'
import { inactivityWarnings } from '../../framework/lifecycle/optional-features.ts'
import type { RunningFeatures } from '../../framework/lifecycle/running-features.ts'
import type { OnLeader } from '../../framework/runnable.ts'
import type { DeclaredState } from '../../framework/state/declaration.ts'
import type { SiteLogs } from '../../framework/state/site-logs.ts'
import type { ClusterRanges } from '../../network/address/cluster-ranges.ts'
import { defaultProviderDirectory } from '../../worker/runtime/flags.ts'
import { FeatureControllers } from '../repair/feature-controllers.ts'

interface Needs {
  options: CoreOptions
  liveKeyring: LiveKeyring
  addresses: ClusterAddresses
  ranges: ClusterRanges
  mesh: Mesh
  declared: DeclaredState
  localApi: LocalApi
  userCertificates: UserCertificates
  revocations: Revocations
  podStreams: NodePodStreams
  features: readonly Feature[]
  running: Pick<RunningFeatures, 'firstUses'>
  volumeControllers: readonly ControllerFactory[]
  siteLogs: SiteLogs
  log: Logger
}

/** Runs the scheduler and the controllers while this node leads. Each new leader first creates the default objects that are missing. */
export async function start(node: Needs): Promise<Started> {
  const { liveKeyring, addresses, ranges, mesh, localApi, podStreams, log } = node
  const ofFeatures = new FeatureControllers(node.features, log, node.running.firstUses)
  // Loaded now, so that a new leader starts at once. `ofFeatures` reports errors.
  await Promise.allSettled(node.features.map(({ use, controllers }) => (use ? undefined : controllers?.())))
  const crds = node.declared.crds.filter(
    ({ disabledBy }) => !node.options.disabled?.some((name) => name === disabledBy),
  )
  const featureControllers = [crdInstaller(crds), ofFeatures.create, ...node.volumeControllers]
  const { consensus } = mesh
  const authority = clusterAuthority(liveKeyring, localApi, podStreams, consensus.clock, (pem, requester) =>
    node.userCertificates.recordSigned(pem, requester),
  )
  const start: OnLeader['start'] = ({ client, term }) => {
    const apiServer = client.as('system:apiserver')
    const bootstrapped = bootstrapCluster(apiServer, addresses)
    // Not awaited, because after an upgrade it takes one write for each Service.
    bootstrapped
      .then(() => ensureServiceCidr(apiServer, ranges.all('serviceCidr'), consensus.clock.nowMs()))
      .catch((error: unknown) =>
        log.info('the ServiceCIDR and IPAddress objects are not complete yet', { error: String(error) }),
      )
    const loops = clusterCaBundle(liveKeyring, consensus.clock).then((clusterCaPem) =>
      startControl({
        client,
        term,
        clock: consensus.clock,
        log,
        clusterCaPem,
        authority,
        heard: () => heardNodes(mesh),
        hasFailedProbe: (name) => mesh.failedEdges().some((key) => mesh.nameOf(key) === name),
        liveness: new LivenessWriter(localApi.registry, term),
        featureControllers,
        siteLogs: node.siteLogs,
        checkCredential: credentialCheck(node.revocations, localApi.registry.view()),
        providedCredentials: providedCredentials(node.options.worker),
        omitsHelmController: node.options.disabled?.includes('helm-controller'),
        omitsNodeLoadBalancer: node.options.disabled?.includes('servicelb'),
      }),
    )
    return {
      ready: () => Promise.all([loops, bootstrapped]).then(([started]) => started.ready()),
      // `ready` reports a failed start.
      stop: () =>
        loops.then(
          (started) => started.stop(),
          () => {},
        ),
    }
  }
  const client = localApi.client('system:kube-controller-manager')
  const restartOn = (restart: () => void) => {
    const subscriptions = [liveKeyring.onChange(restart), ranges.onChange(restart)]
    return () => {
      for (const unsubscribe of subscriptions) unsubscribe()
    }
  }
  return {
    runnables: [{ runsOn: 'leader', client, log: log.child('control'), start, restartOn }],
    warnings: () => inactivityWarnings(ofFeatures.inactive),
    hasHealthChecks: true,
  }
}

function providedCredentials({
  credentialProviderConfig: configFile,
  credentialProviderDirectory: binDirectory = defaultProviderDirectory,
}: CoreOptions['worker']): ControlContext['providedCredentials'] {
  if (!configFile) return undefined
  const providers = import('../../worker/image/credential-providers.ts').then(
    ({ CredentialProviders }) => new CredentialProviders({ configFile, binDirectory }, systemClock),
  )
  return async (name) => (await providers).find(name)
}
