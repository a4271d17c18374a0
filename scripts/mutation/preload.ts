/** For `bun test --preload`: loads a mutant in place of its file, and leaves proof of that. See trial.ts. */
import { readFileSync, writeFileSync } from 'node:fs'

const { SKEIN_MUTATED_FILE: file, SKEIN_MUTANT: mutant } = process.env

Bun.plugin({
  name: 'mutant',
  setup(build): void {
    build.onLoad({ filter: new RegExp(`^${file!.replace(/[^\w/]/g, '\\$&')}$`) }, () => {
      writeFileSync(`${mutant}.loaded`, '')
      return { contents: readFileSync(mutant!, 'utf8'), loader: 'ts' }
    })
  },
})
