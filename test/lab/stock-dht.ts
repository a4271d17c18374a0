import { join } from 'node:path'
import { nativeNode } from '../../mesh/hypercore-store/test/native-peer/native-peer.ts'
import manifest from '../../package.json'
import type { Host } from './host.ts'
import { LineProcess } from './line-process.ts'
import { forwardFilter } from './router-rules.ts'
import { stockPackage } from './stock-package.ts'

/** The nodes have the addresses 51.10.0.200 to 51.10.0.249. */
export const firstDhtNumber = 200
const addressCount = 50
const firstPort = 49737

/** A DHT of unmodified hyperdht nodes on Node.js, in place of the public one. All nodes run in one process. */
export class StockDht {
  /** The value for `--dht`. It is the first node. */
  readonly bootstrap = `51.10.0.${firstDhtNumber}:${firstPort}`
  /** `HOST:PORT` of the running nodes, oldest first. */
  readonly nodes: string[] = []
  readonly host: Host
  readonly #process: LineProcess
  #addedCount = 0

  private constructor(host: Host, process: LineProcess) {
    this.host = host
    this.#process = process
  }

  /** Starts without nodes, on the public host with the first address. */
  static async start(host: Host): Promise<StockDht> {
    const hyperdht = await stockPackage('hyperdht', manifest.devDependencies.hyperdht)
    const numbers = Array.from({ length: addressCount }, (_, index) => firstDhtNumber + index)
    const addresses = numbers.map((number) => `addr replace 51.10.0.${number}/24 dev wan\n`)
    await host.output(['ip', '-batch', '-'], { stdin: addresses.join('') })
    const program = join(import.meta.dir, 'stock-dht-nodes.cjs')
    return new StockDht(host, new LineProcess(host.command([await nativeNode(), program, hyperdht])))
  }

  /** From now on, programs that this process starts take this DHT for the public one. */
  replacePublicDht(): void {
    process.env.SKEIN_TEST_PUBLIC_DHT = this.bootstrap
  }

  /** Returns a function that gives the number of packets which the router's site has sent to this DHT since the call. */
  async countPackets(router: Host): Promise<() => Promise<number>> {
    const range = `51.10.0.${firstDhtNumber}-51.10.0.${firstDhtNumber + addressCount - 1}`
    await router.output(['nft', '-f', '-'], { stdin: forwardFilter('dht', [`ip daddr ${range} counter`]) })
    return async () => Number(/packets (\d+)/.exec(await router.output(['nft', 'list', 'table', 'inet', 'dht']))![1])
  }

  /** Starts a node, and returns its `HOST:PORT`. By default that is new; pass an earlier one to bring a node back. */
  async add(endpoint: string = this.#newEndpoint()): Promise<string> {
    const [host, port] = endpoint.split(':')
    await this.#process.call('add', { host, port: Number(port), bootstrap: this.nodes.slice(0, 1) })
    this.nodes.push(endpoint)
    return endpoint
  }

  /** Stops a node without notice to the others. Its records are lost. */
  async remove(endpoint: string): Promise<void> {
    await this.#process.call('remove', { endpoint })
    this.nodes.splice(this.nodes.indexOf(endpoint), 1)
  }

  /** Replaces the oldest node, other than the bootstrap node, by a new one. */
  async replaceOldest(): Promise<void> {
    await this.remove(this.nodes.find((node) => node !== this.bootstrap)!)
    await this.add()
  }

  stop(): Promise<void> {
    delete process.env.SKEIN_TEST_PUBLIC_DHT
    return this.#process.stop()
  }

  #newEndpoint(): string {
    const index = this.#addedCount++
    return `51.10.0.${firstDhtNumber + (index % addressCount)}:${firstPort + Math.floor(index / addressCount)}`
  }
}
