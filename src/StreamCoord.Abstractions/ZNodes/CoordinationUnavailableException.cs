namespace StreamCoord.ZNodes;

/// <summary>
/// The sequencer cannot start a term, for example during a leader change. The request was not executed. Callers treat it like an
/// unreachable silo.
/// </summary>
[GenerateSerializer, Alias("StreamCoord.CoordinationUnavailableException")]
internal sealed class CoordinationUnavailableException(string message) : OrleansException(message)
{
    /// <summary>True if retrying will not help, because this silo's replica of the tree is damaged or missing.</summary>
    [Id(0)]
    public bool IsLasting { get; init; }
}
