import { expect } from 'bun:test'
import { join } from 'node:path'
import { permanentFailure } from '../../agent/host/systemd/unit.ts'
import { testIf } from '../lab/conditional.ts'
import { dist } from './built.ts'

testIf(process.arch === 'x64', 'needs x86-64')(
  'a CPU without x86-64-v2 gets an explanation',
  () => {
    for (const cpu of ['qemu64', 'kvm64']) {
      const { exitCode, stderr } = Bun.spawnSync(['qemu-x86_64-static', '-cpu', cpu, join(dist, 'skein'), 'version'])
      expect(stderr.toString()).toContain('this CPU does not support x86-64-v2')
      expect(exitCode).toBe(permanentFailure)
    }
  },
  60_000,
)
