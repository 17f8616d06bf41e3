using StreamCoord.Security;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Marks this silo's outgoing calls with a secret token. A message's sender cannot be trusted: an app can forge it, and the Orleans gateway
/// forwards it unchanged. Calls to clients are never marked. Thread-safe.
/// </summary>
internal sealed class SiloCallMarks(ClusterSecret secret) : IOutgoingGrainCallFilter
{
    /// <summary>The <see cref="RequestContext"/> key of the mark.</summary>
    public const string Key = "StreamCoord.Silo";

    /// <inheritdoc/>
    public Task Invoke(IOutgoingGrainCallContext context)
    {
        // The change is scoped to this call, because Orleans runs filters in their own context.
        if (context.TargetId.Type.IsClient())
        {
            RequestContext.Remove(Key);
        }
        else
        {
            RequestContext.Set(Key, secret.CallMark);
        }
        return context.Invoke();
    }
}
