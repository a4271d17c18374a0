import { whenServed } from '../../../control/controller-runtime/built-in-crd.ts'
import type { ControllerFactory } from '../../../control/controller-runtime/context.ts'
import { Controller } from '../../../control/controller-runtime/controller.ts'
import { helmController } from './controller.ts'
import { helmChartConfigs, helmCharts } from './shared/kind.ts'

export const controllers: ControllerFactory[] = [
  // It also runs when it is disabled, to remove its finalizers and role bindings.
  whenServed([helmCharts, helmChartConfigs], (context) => new Controller(context, helmController(context))),
]
