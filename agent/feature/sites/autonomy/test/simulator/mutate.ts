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
    build.onLoad({ filter: /\.ts$/ }, ({ path }) => {
      const source = readFileSync(path, 'utf8')
      const edit = [mutation, mutation.also].find((one) => one && path.endsWith(`/${one.file}`))
      return { contents: edit ? source.replace(edit.from, () => edit.to) : source, loader: 'ts' }
    })
  },
})
