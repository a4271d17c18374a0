import type { Host } from '../../lab/host.ts'
import { containsMarker } from '../../lab/marker-search.ts'
import { FaultLog } from '../control/faults.ts'

/** The value of a Secret, and a header of the clients' requests. */
export const marker = 'drill-marker-4f9c1a7be204'

let tables = 0

/** Drops the packets that match an nftables expression, while `during` runs. */
export async function dropping(
  host: Host,
  hook: 'input' | 'forward',
  match: string,
  during: () => Promise<void>,
): Promise<void> {
  const table = `fault${++tables}`
  const stdin = `table ip ${table} {\nchain fault {\ntype filter hook ${hook} priority -10\n${match} drop\n}\n}`
  await host.output(['nft', '-f', '-'], { stdin })
  await during()
  await host.output(['nft', 'delete', 'table', 'ip', table])
}

/** The network 192.168.NUMBER.0/24 behind a NAT router, whose uplink is searched for the marker. */
export class Site {
  /** The switch port of each server. */
  readonly ports = new Map<string, string>()
  readonly uplink = { bytes: 0, hasMarker: false }
  readonly lineFaults = new FaultLog()
  readonly #capture: Bun.Subprocess<'ignore', 'pipe', 'ignore'>
  #hostNumber = 1

  constructor(
    readonly name: string,
    readonly number: number,
    readonly router: Host,
  ) {
    this.#capture = Bun.spawn(router.command(['tcpdump', '-i', 'wan', '-w', '-']), { stderr: 'ignore' })
    void this.#search()
  }

  nextHostNumber(): number {
    return ++this.#hostNumber
  }

  dropOnLine(match: string, during: () => Promise<void>): Promise<void> {
    return this.lineFaults.during('failure', () => dropping(this.router, 'forward', match, during))
  }

  async close(): Promise<void> {
    this.#capture.kill('SIGKILL')
    await this.#capture.exited
  }

  async #search(): Promise<void> {
    let bytes = Buffer.alloc(0)
    for await (const chunk of this.#capture.stdout) {
      bytes = Buffer.concat([bytes.subarray(-2 * marker.length), chunk])
      this.uplink.bytes += chunk.length
      this.uplink.hasMarker ||= containsMarker(bytes, marker)
    }
  }
}
