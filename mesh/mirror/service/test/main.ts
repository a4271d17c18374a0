/** The mirror process without the agent: `bun main.ts SOCKET BUILD`. */
import { runMirror } from '../run.ts'

await runMirror(process.argv.slice(2))
process.exit(0)
