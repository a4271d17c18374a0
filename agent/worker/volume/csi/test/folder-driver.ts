import { mkdirSync } from 'node:fs'
import { type Code, ConnectError, type ConnectRouter } from '@connectrpc/connect'
import { mount, mountFlags, unmount } from '../../../host/mount.ts'
import type { KubeletDirectory } from '../../../plugin/kubelet-directory.ts'
import { Ability, Node, type PublishRequest } from '../../../runtime/generated/plugin/csi_pb.ts'
import { isMounted } from '../../filesystem/mount-point.ts'

/** A driver whose volumes are all one folder, and which fails as it is told to. Real ones: test/storage. */
export class FolderDriver {
  readonly calls: string[] = []
  /** By call, once each. */
  readonly failures = new Map<string, Code>()
  /** Says that it has unpublished, and has not. */
  leavesMounts = false
  published: PublishRequest | undefined

  constructor(
    readonly kubelet: KubeletDirectory,
    readonly folder: string,
  ) {}

  readonly routes = (router: ConnectRouter) =>
    router.service(Node, {
      nodeGetInfo: () => ({
        nodeId: 'id-1',
        maxVolumesPerNode: 7n,
        accessibleTopology: { segments: { 'example.com/rack': 'a' } },
      }),
      nodeGetCapabilities: () => ({
        capabilities: [Ability.STAGE_UNSTAGE_VOLUME, Ability.EXPAND_VOLUME].map((type) => ({ rpc: { type } })),
      }),
      nodeStageVolume: () => this.#answer('stage'),
      nodeUnstageVolume: () => this.#answer('unstage'),
      nodeExpandVolume: ({ capacityRange }) => this.#answer(`expand ${capacityRange?.requiredBytes}`),
      nodePublishVolume: (request) => {
        this.published = request
        const target = this.kubelet.onHost(request.targetPath)
        mkdirSync(target, { recursive: true })
        if (!isMounted(target)) mount(this.folder, target, '', mountFlags.bind)
        return this.#answer('publish')
      },
      nodeUnpublishVolume: ({ targetPath }) => {
        if (!this.leavesMounts) unmount(this.kubelet.onHost(targetPath))
        return this.#answer('unpublish')
      },
    })

  #answer(call: string): object {
    this.calls.push(call)
    const code = this.failures.get(call)
    if (this.failures.delete(call)) throw new ConnectError('as told', code)
    return {}
  }
}
