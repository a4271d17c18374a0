import { sites } from '../../../../api/object/site-kind.ts'
import { whenServed } from '../../../control/controller-runtime/built-in-crd.ts'
import type { ControllerFactory } from '../../../control/controller-runtime/context.ts'
import { Controller } from '../../../control/controller-runtime/controller.ts'
import { helmCharts } from '../../applications/helm/index.ts'
import { siteDeploymentController } from './controller.ts'
import { siteDeployments } from './shared/kind.ts'
import { siteStacks } from './shared/stack.ts'
import { siteStackController } from './stack-controller.ts'

export const controllers: ControllerFactory[] = [
  whenServed([sites, siteDeployments], async (context) => new Controller(context, siteDeploymentController(context))),
  whenServed([sites, siteStacks, helmCharts], (context) => new Controller(context, siteStackController(context))),
]
