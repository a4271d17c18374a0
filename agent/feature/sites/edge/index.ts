export type { EdgeMesh } from './node/edge-mesh.ts'
