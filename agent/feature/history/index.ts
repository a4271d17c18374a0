/** What other features may import of the history: its API's types and paths. The dashboard bundles this for browsers. */
export * from './shared/kinds.ts'
