export type { EdgeMesh, EdgeMeshSources } from './node/edge-mesh.ts'
export { StoredRoster } from './node/stored-roster.ts'
