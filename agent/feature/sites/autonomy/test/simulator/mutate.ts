/** For `bun --preload`: applies the mutation that $SKEIN_MUTATION names while its file is loaded. */

import { readFileSync } from 'node:fs'
import { mutations as ofWorkloads } from '../../workloads/test/mutations.ts'
import { mutations as ofChain } from '../chain/mutations.ts'
import { type Edit, mutations } from './mutations.ts'

const all: (Edit & { name: string; also?: Edit })[] = [...mutations, ...ofWorkloads, ...ofChain]
const mutation = all.find(({ name }) => name === process.env.SKEIN_MUTATION)!

Bun.plugin({
  name: 'mutation',
  setup(build) {
    for (const { file, from, to } of mutation.also ? [mutation, mutation.also] : [mutation])
      build.onLoad({ filter: new RegExp(`/${RegExp.escape(file)}$`) }, ({ path }) => ({
        contents: readFileSync(path, 'utf8').replace(from, () => to),
        loader: 'ts',
      }))
  },
})
