import { join } from 'node:path'
import { hasFscrypt } from '../../lab/encrypted-disk.ts'
import { SmallDisk } from '../../lab/small-disk.ts'
import { type Step, skipped } from '../contracts.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

export const encryptCommand = (world: World, { server }: Machine): string =>
  `skein lock enable file --key-file ${server.directory}/stick/key --no-wipe ${world.recoveryKeyFlag}`

/** A server's data is encrypted, and sometimes gets a new disk key. The power may fail meanwhile. */
export const step: Step = {
  needs: 'namespace-hosts',
  async run(world, { random, command }) {
    if (!hasFscrypt) return skipped
    return world.withMachine(
      random,
      world.present.filter(({ isEncrypted }) => !isEncrypted),
      async (machine) => {
        machine.isEncrypted = true
        const stick = join(machine.server.directory, 'stick')
        machine.usbStick ??= await SmallDisk.mount(stick, 8)
        await machine.faults.during('agent', async () => void (await command(encryptCommand(world, machine), machine)))
        if (random.chance(0.5)) return
        const rotate = `skein lock rotate --no-wipe ${world.recoveryKeyFlag}`
        await machine.faults.during('agent', async () => void (await command(rotate, machine)))
        await machine.powerOff()
        await machine.boot()
      },
    )
  },
}
