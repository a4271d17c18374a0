import { readFileSync, writeFileSync } from 'node:fs'
import { type DerivedKind, damageDerived, damages, derivedFiles } from '../../lab/faults/stored-files.ts'
import type { Step } from '../contracts.ts'

/** Some bytes of a learner's or a redundant voter's cluster state change while it is off, and so does one kind of derived files. */
export const step: Step = {
  needs: 'namespace-hosts',
  isDestructive: true,
  minServers: 2,
  async run(world, { random }) {
    return world.withMachine(
      random,
      (await world.redundant()).filter(({ role }) => role === 'peer'),
      async (machine) => {
        await machine.powerOff()
        await world.unlock(machine)
        const files = new Bun.Glob(random.pick(['operations/db/*.segment', 'view/view.sqlite']))
        const [file] = [...files.scanSync({ cwd: machine.server.dataDirectory, absolute: true })].sort()
        if (file) {
          const bytes = readFileSync(file)
          const offset = random.below(Math.max(0, bytes.findLastIndex(Boolean) - 64))
          writeFileSync(file, bytes.fill(0xa5, offset, offset + 64), { flush: true })
          world.log(`${file} is damaged at ${offset}`)
        }
        const [kind, damage] = [random.pick(Object.keys(derivedFiles) as DerivedKind[]), random.pick(damages)]
        world.log(`${damageDerived(machine.server.dataDirectory, kind, damage)} files of ${kind} are ${damage}`)
        await machine.boot()
      },
    )
  },
}
