/** A program for bin/go: prints the locked Go compiler as arguments of `env`, one on each line. */

import { goToolchain } from '../payload/go-toolchain.ts'

const { go, environment } = goToolchain()
for (const [name, value] of Object.entries(environment)) console.log(`${name}=${value}`)
console.log(go)
