import { textOrEmpty } from './text-or-empty.ts';

export const hostHasAppArmor = (): boolean => textOrEmpty('/sys/module/apparmor/parameters/enabled').startsWith('Y');
