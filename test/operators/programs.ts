import { mkdirSync } from 'node:fs'
import { basename, join } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { unoptimised } from '../fixtures/go-flags.ts'
import { output } from '../lab/command.ts'

/** Half an hour on two busy cores, once. */
const buildMs = 3 * 3600_000

/** The Go module in a folder beside this file. */
function goModule(name: string, ...buildFlags: string[]) {
  const go = (...args: string[]) =>
    output(['go', '-C', join(import.meta.dir, name), ...args], { env: { CGO_ENABLED: '0' }, timeoutMs: buildMs })
  return {
    /** Builds one of the module's packages or tools, and returns the program's path. */
    async builtProgram(path: string): Promise<string> {
      const folder = cacheDirectory('operators')
      mkdirSync(folder, { recursive: true })
      const program = join(folder, basename(path))
      await go('build', unoptimised, ...buildFlags, '-ldflags', '-s -w', '-o', program, path)
      return program
    },

    /** The folder of a dependency, with its charts and manifests. */
    async moduleFolder(path: string): Promise<string> {
      await go('mod', 'download', path)
      return (await go('list', '-m', '-f', '{{.Dir}}', path)).trim()
    },
  }
}

export const { builtProgram, moduleFolder } = goModule('go')

/** CloudNativePG, Flux and Velero have over 3,000 packages, so they share one module. */
export const addOns = goModule('add-ons')

/** Thanos replaces some of its dependencies, so it has its own module. Without its makers' build tag, it crashes. */
export const thanosModule = goModule('thanos', '-tags=slicelabels')
