export { defaultWitnessDirectory, openWitness } from './server-commands.ts'
