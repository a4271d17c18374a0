export { digestOf, isMapping, type ManifestObject, objectText, parseManifest } from './parse.ts'
