/** A program: removes the lab of this name, which a killed test has left. */
import { Lab } from './lab.ts'

await Lab.removeLeft(process.argv[2]!)
