#!/usr/bin/env node
// The entry point's earlier file name, which existing scripts may still call.
import './kuorum.cjs';
