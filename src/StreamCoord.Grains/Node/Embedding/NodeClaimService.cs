using Microsoft.Extensions.Logging;
using Orleans.Services;

namespace StreamCoord.Grains.Embedding;

/// <summary>Reports a silo's <see cref="NodeClaim"/>.</summary>
[Alias("StreamCoord.INodeClaimService")]
internal interface INodeClaimService : IGrainService
{
    /// <summary>Returns null if the silo runs no node.</summary>
    [Alias("Read")]
    Task<NodeClaim?> Read();
}

/// <inheritdoc cref="INodeClaimService"/>
internal sealed class NodeClaimService(GrainId id, Silo silo, ILoggerFactory logging, EmbeddedNode node)
    : GrainService(id, silo, logging),
        INodeClaimService
{
    /// <inheritdoc/>
    public Task<NodeClaim?> Read() => Task.FromResult(node.Claim);
}
