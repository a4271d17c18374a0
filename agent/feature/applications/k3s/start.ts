import { join } from 'node:path'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import { formatEndpoint } from '../../../../mesh/swarm/endpoint.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import { configDirectory } from '../../../config/location.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { recordIssued, type UserCertificates } from '../../access/users/index.ts'
import type { k3sFlags } from './flags.ts'
import type { WithIgnoredOptions } from './foreign-options.ts'
import { localKubeconfigCall } from './rpc.ts'
import { k3sOptionIgnored, kubeconfigNotWritten, settingIgnored } from './warnings.ts'

interface Needs extends ComponentSources {
  options: ComponentSources['options'] & ValueOf<typeof k3sFlags> & WithIgnoredOptions & { sitePort?: number }
  liveKeyring: LiveKeyring
  mesh: Mesh
  userCertificates: UserCertificates
}

const dayMs = 86_400_000

const ignoredIn = ({ ignoredOptions = [] }: WithIgnoredOptions) =>
  ignoredOptions.filter(({ isWaived }) => !isWaived).map((option) => k3sOptionIgnored(option))

/** Keeps the kubeconfigs of `--write-kubeconfig` and `skein kubectl` valid. */
export async function start({ options, liveKeyring, mesh, directory, userCertificates, log }: Needs): Promise<Started> {
  const { kubeconfig, listen, tlsSans } = options
  if (tlsSans && listen.every(({ host }) => host === '127.0.0.1'))
    log.warn(
      'tls-san is set, but the API listens only on loopback: for remote clients, set bind-address or api-address',
    )
  const { host, port } = listen[0]!
  const urlAt = (port: number) =>
    `https://${formatEndpoint({ host: ['0.0.0.0', '::'].includes(host) ? '127.0.0.1' : host, port })}`
  const server = urlAt(port)
  const request = () => {
    const { authority, clusterName } = liveKeyring.current
    const nowMs = mesh.consensus.clock.nowMs()
    const record = (pem: string) => recordIssued(directory, pem, nowMs, log)
    const admin = { user: 'admin', groups: ['system:masters'], lifetimeMs: 365 * dayMs }
    return { ...admin, authority, clusterName, server, nowMs, record }
  }
  const oneAtATime = new Semaphore(1)
  const refresh = async () => {
    const { refreshKubeconfig } = await import('./kubeconfig-file.ts')
    const siteServer = options.sitePort ? urlAt(options.sitePort) : undefined
    await refreshKubeconfig(directory.kubeconfig, { ...request(), siteServer }, (pem) => userCertificates.accepts(pem))
  }
  const handlers = [handle(localKubeconfigCall, () => oneAtATime.run(refresh))]
  if (kubeconfig === undefined) return { admin: handlers, warnings: () => ignoredIn(options) }
  const { writeKubeconfig } = await import('./kubeconfig-file.ts')
  const target = { ...kubeconfig, file: kubeconfig.file ?? join(configDirectory(), 'kubeconfig.yaml') }
  let problem: string | undefined
  const reconciler = new Reconciler({
    async reconcile() {
      await writeKubeconfig(target, request())
      problem = undefined
      return 7 * dayMs
    },
    failed(error) {
      problem = error.message
    },
    retry: 60_000,
  })
  reconciler.wake()
  const unsubscribe = liveKeyring.onChange(() => reconciler.wake())
  return {
    admin: handlers,
    async stop() {
      unsubscribe()
      await reconciler.stop()
    },
    warnings: () => [...(problem === undefined ? [] : [kubeconfigNotWritten(problem)]), ...ignoredIn(options)],
  }
}

/** An edge node has no CA, and a label of its own choice could attract pods and their Secrets. */
export async function startOnEdge({
  options,
  assignment: { nodeName },
}: Pick<Needs, 'options' | 'assignment'>): Promise<Started> {
  const { nodeLabels, nodeTaints } = options.worker
  const commands = {
    'node-label': nodeLabels && `kubectl label node ${nodeName} ${nodeLabels.join(' ')}`,
    'node-taint': nodeTaints && `kubectl taint node ${nodeName} ${nodeTaints.join(' ')}`,
    'write-kubeconfig': options.kubeconfig && 'skein kubeconfig',
    'tls-san': options.tlsSans && `skein install --tls-san ${options.tlsSans.join(' ')}`,
  }
  const warnings = Object.entries(commands).flatMap(([key, command]) =>
    command ? settingIgnored({ key, command }) : [],
  )
  return { warnings: () => [...warnings, ...ignoredIn(options)] }
}
