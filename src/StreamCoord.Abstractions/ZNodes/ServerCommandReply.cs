using System.Text.Json.Nodes;

namespace StreamCoord.ZNodes;

/// <summary>The response to a ZooKeeper AdminServer command. Owned by the caller.</summary>
/// <param name="Command">The command's long name, or the requested name if it is unknown.</param>
/// <param name="IsKnown">False when ZooKeeper has no such command.</param>
/// <param name="Members">The response fields, with the AdminServer's names; empty on error.</param>
/// <param name="Error">The error message; null on success.</param>
internal sealed record ServerCommandReply(string Command, bool IsKnown, JsonObject Members, string? Error);
