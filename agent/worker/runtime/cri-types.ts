/** CRI messages in the form in which requests are built: every field is optional. */
import type { MessageInitShape } from '@bufbuild/protobuf'
import type {
  ContainerConfigSchema,
  DeviceSchema,
  LinuxContainerResourcesSchema,
  MountSchema,
  PodSandboxConfigSchema,
} from './generated/cri/api_pb.ts'

export type SandboxConfig = MessageInitShape<typeof PodSandboxConfigSchema>
export type ContainerConfig = MessageInitShape<typeof ContainerConfigSchema>
export type Mount = MessageInitShape<typeof MountSchema>
export type Device = MessageInitShape<typeof DeviceSchema>
export type LinuxResources = MessageInitShape<typeof LinuxContainerResourcesSchema>
