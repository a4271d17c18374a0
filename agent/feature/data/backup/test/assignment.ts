import type { NodeAssignment } from '../../../../cluster/assignment/node-assignment.ts'

/** In the cluster `home`. */
export const assignmentOf = (nodeName: string, nodeNumber: number, isFounder: boolean): NodeAssignment => ({
  format: 1,
  clusterName: 'home',
  clusterDomain: 'cluster.local',
  nodeName,
  nodeNumber,
  isFounder,
  clusterCidr: '10.42.0.0/16',
  serviceCidr: '10.43.0.0/16',
  nodeCidr: '10.44.0.0/16',
})
