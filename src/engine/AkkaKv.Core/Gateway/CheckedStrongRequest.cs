using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Gateway;

/// <summary>A checked request to a strong bucket, from the gateway to the origin on its loop.</summary>
/// <param name="IsClockAhead">The cluster's time at this node is far ahead of all other clocks, so nothing expires by it.</param>
/// <param name="Command">Takes the place of the only step; null for none.</param>
internal sealed record CheckedStrongRequest(
    RequestPlan Plan, StrongRequest Request, bool IsClockAhead, CommandOperation? Command) : Message;
