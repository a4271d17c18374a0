import { join } from 'node:path'
import { parseThreshold } from '../../../agent/worker/model/eviction-thresholds.ts'
import type { RuntimeConnection } from '../../../agent/worker/runtime/connection.ts'
import { prepareNamespace, testLogger, testWorkerOptions } from '../../../agent/worker/test/node.ts'
import { startWorker, type Worker } from '../../../agent/worker/worker.ts'
import type { Client } from '../../../api/client/client.ts'
import { clusterrolebindings } from '../../../api/schema/generated/resources.ts'
import { startTestServer, type TestServer } from '../../kubectl/test-server.ts'
import { output } from '../../lab/command.ts'
import { nodeRights } from '../rights.ts'
import { StockNode } from '../stock-node.ts'
import { FaultyRuntime } from './faulty-runtime.ts'

export const nodeName = 'worker-1'

/** These settings keep concurrent scenes from waiting for each other, or for a minute. */
const kubeletSettings = {
  maxPods: 250,
  serializeImagePulls: false,
  registryPullQPS: 0,
  eventRecordQPS: 1000,
  eventBurst: 1000,
  volumeStatsAggPeriod: '5s',
  syncFrequency: '10s',
  makeIPTablesUtilChains: false,
  clusterDNS: ['10.43.0.10'],
  clusterDomain: 'cluster.local',
}

/** Skein's API and containerd, and between them either the kubelet or Skein's worker. */
export class SceneNode {
  readonly #stock = new StockNode()
  readonly directory = this.#stock.directory
  client!: Client
  proxy!: FaultyRuntime
  /** Bypasses the proxy. */
  connection!: RuntimeConnection
  #server!: TestServer
  #worker: Worker | undefined

  /** @param kubelet the path of the program; undefined for Skein's worker */
  constructor(readonly kubelet?: string) {}

  async start(): Promise<void> {
    prepareNamespace()
    await output(['ip', 'address', 'replace', '10.144.0.1/24', 'dev', 'lo'])
    this.#server = await startTestServer()
    this.client = this.#server.client
    if (this.kubelet) await this.client.resource(clusterrolebindings).create(Bun.YAML.parse(nodeRights) as never)
    this.connection = (await this.#stock.startRuntime(['busybox'])).connection
    this.proxy = new FaultyRuntime(join(this.directory, 'cri.sock'), this.connection.socketPath)
    await this.restartAgent()
  }

  /** @param minFreeMemory the threshold of evictions, which begin once the agent has had time to adopt its pods */
  async restartAgent(minFreeMemory = '1Mi'): Promise<void> {
    const { directory, kubelet } = this
    await this.stopAgent()
    const user = `system:node:${nodeName}`
    const resolvConf = join(directory, 'resolv.conf')
    await Bun.write(resolvConf, 'nameserver 127.0.0.1\n')
    const runtimeEndpoint = `unix://${this.proxy.socketPath}`
    if (kubelet) {
      const authority = join(directory, 'authority.pem')
      await Bun.write(authority, this.#server.authority.certificatePem)
      return this.#stock.startKubelet(
        kubelet,
        nodeName,
        await this.#server.kubeconfig(user, ['system:nodes']),
        authority,
        {
          ...kubeletSettings,
          resolvConf,
          containerRuntimeEndpoint: runtimeEndpoint,
          evictionSoft: { 'memory.available': minFreeMemory },
          evictionSoftGracePeriod: { 'memory.available': '15s' },
        },
      )
    }
    this.#worker = await startWorker({
      ...testWorkerOptions(directory, undefined, testLogger()),
      client: this.#server.api.client(user),
      resolvConf,
      runtimeEndpoint,
      evictionThresholds: [parseThreshold(`memory.available<${minFreeMemory}=15s`, true)],
    })
  }

  async stopAgent(): Promise<void> {
    await this.#worker?.stop()
    this.#worker = undefined
    await this.#stock.stopKubelet()
  }

  async remove(): Promise<void> {
    try {
      await this.stopAgent()
    } finally {
      this.proxy.close()
      const { runtime } = this.connection
      const { items } = await runtime.listPodSandbox({})
      await Promise.allSettled(items.map(({ id }) => runtime.removePodSandbox({ podSandboxId: id })))
      await this.#stock.remove()
      await this.#server.stop()
    }
  }
}
