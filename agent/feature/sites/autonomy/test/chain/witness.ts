/** The product's witness arbiter, without the datagrams. The witness is a device on the shop's network. */
import { type Grant, grantAfter } from '../../../../../../mesh/pair/arbiter.ts'
import { WitnessClient } from '../../../../../../mesh/pair/witness-client.ts'
import { signerOf, type WitnessResponse } from '../../../../../../mesh/pair/witness-protocol.ts'
import { Witnesses } from '../../../../../../mesh/pair/witnesses.ts'
import type { VirtualTime } from '../../../../../control/test/virtual-time.ts'
import { sleep } from '../simulator/main-store.ts'
import type { Shop } from './shop.ts'

export const witnessAddress = `${'0'.repeat(64)}@192.168.2.9:49741`

const seedOf = (name: string): string => Buffer.from(name.padEnd(32)).toString('hex')
const keys = new Map(['shop-1', 'shop-2'].map((name) => [name, signerOf(seedOf(name)).key]))

export function witnessesOf(name: string): Pick<Witnesses, 'of' | 'named'> {
  const witnesses = new Witnesses(seedOf(name), 'cluster')
  return {
    named: (arbiter) => witnesses.named(arbiter),
    of: (witness, log, nodes) =>
      witnesses.of(
        witness,
        log,
        nodes.map((node) => keys.get(node)!),
      ),
  }
}

export function enableWitness(time: VirtualTime, shop: Shop): void {
  const registers = new Map<string, Grant | undefined>()
  time.replace(WitnessClient.prototype, 'request', async ({ log, pairing }, { key }) => {
    const sender = shop.servers.find(({ name }) => keys.get(name) === key)!
    const cross = async () => {
      await sleep(2)
      if (shop.isWitnessOn && sender.hasCable) return
      await sleep(2400)
      throw new Error('it does not respond')
    }
    await cross()
    const grant = (pairing > 0 && grantAfter(registers.get(log), { pairing, to: key })) || registers.get(log)
    registers.set(log, grant)
    await cross()
    return { pairing: grant?.pairing ?? 0, isToSender: grant?.to === key } as WitnessResponse
  })
}
