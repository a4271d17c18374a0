/** The API over an empty store in memory, as a process of its own. Prints where it is as one line of JSON, and ends at SIGTERM. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AuditFiles } from '../../agent/feature/access/audit/audit-files.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { startTestServer } from '../kubectl/test-server.ts'
import { benchToken, type ServedBench } from './bench-pod.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-bench-audit-'))
const user = { name: 'bench', groups: ['system:masters'] }
const audit = new AuditFiles(directory, { maxBytes: 20e6, maxBackups: 4, maxAgeDays: 0 }, silentLogger)
const t = await startTestServer({ tokens: new Map([[benchToken, user]]), audit })
const served: ServedBench = { port: t.server.ports[0]!, ca: t.authority.certificatePem }
console.log(JSON.stringify(served))
process.on('SIGTERM', async () => {
  await t.stop()
  rmSync(directory, { recursive: true, force: true })
  process.exit(0)
})
