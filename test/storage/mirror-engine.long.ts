// Rotation: cases cuts
/**
 * The real holder and mirror on DRBD, in a virtual machine, without whole nodes: failures one by one, and power cuts.
 *
 *     SKEIN_CUTS=100 scripts/test --long storage/mirror-engine
 */
import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { selectGroups } from '../lab/groups.ts'
import { Machine, type MachineOptions } from '../lab/machine.ts'
import { engineFiles } from './mirror-engine-files.ts'

const hours = 3600_000
const cases = `cases '${process.env.SKEIN_PATTERN ?? ''}'`

const groups: { name: string; title: string; args: string; kernel?: Pick<MachineOptions, 'qemu'> }[] = [
  { name: 'cases', title: 'a mirror survives each failure', args: cases },
  { name: 'cuts', title: 'power cuts lose no acknowledged commit', args: `cuts ${process.env.SKEIN_CUTS ?? 20}` },
  {
    name: 'debian-kernel',
    title: "a mirror survives each failure on Debian's kernel",
    args: cases,
    kernel: { qemu: {} },
  },
]

test.each(selectGroups(groups))(
  '$title',
  async ({ args, kernel }) => {
    const scratch = mkdtempSync(join(tmpdir(), 'skein-mirror-'))
    let machine: Machine | undefined
    try {
      const files = await engineFiles(scratch)
      machine = await Machine.create({
        name: 'mirror',
        files,
        init: 'none',
        memoryMb: 4096,
        diskGigabytes: 8,
        ...kernel,
      })
      await machine.boot(undefined, 'quiet')
      // Compiling costs more than it gains under emulation.
      const settings = kernel ? 'BUN_JSC_useDFGJIT=0 BUN_JSC_useBaselineJIT=0' : ''
      const printed = await machine.output(`${settings} /opt/bun /opt/main.js ${args} | tee /dev/console`, 4 * hours)
      console.log(printed)
      expect(printed).toEndWith('all passed')
    } finally {
      await machine?.remove()
      rmSync(scratch, { recursive: true })
    }
  },
  5 * hours,
)
