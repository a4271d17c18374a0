export { digestOf, isMapping, objectText, parseManifest } from './parse.ts'
