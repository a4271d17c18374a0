/** Compiles containerd for the quickstart, which gets everything else in a second process. */

import { runtimeGoPins } from '../payload/go-pins.ts'
import { buildGoProgram } from '../payload/go-programs.ts'
import { hostTarget } from '../payload/packages.ts'

try {
  buildGoProgram(runtimeGoPins[0]!, hostTarget)
} catch (error) {
  console.error(`quickstart: ${(error as Error).message}`)
  process.exit(1)
}
