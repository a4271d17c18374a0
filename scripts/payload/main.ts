/** Packs the bundled programs into `dist`: enough to run the agent from source. `scripts/build` does it too. */

import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { distributeClients } from './clients.ts'
import { distributeFileServer } from './file-server.ts'
import { distributePayload, fetchPackages } from './pack.ts'
import { hostTarget, type Target, targets } from './packages.ts'

const target = (parseArgs({ options: { target: { type: 'string' } } }).values.target ?? hostTarget) as Target
if (!targets.includes(target)) throw new Error(`unknown target ${target}: one of ${targets.join(', ')}`)
const [packages, dist] = [fetchPackages(target), join(import.meta.dir, '../../dist')]
const facts = distributePayload(target, packages, dist)
distributeFileServer(target, packages, dist)
distributeClients(target, dist)
console.log(`payload ${facts.checksum} (${Math.round(facts.unpackedBytes / 1e6)} MB unpacked)`)
