using System.Data.Common;

namespace StreamCoord.Quorum;

/// <summary>The store did not answer. As with a lost database connection, a write may still take effect.</summary>
internal sealed class QuorumUnavailableException(string message) : DbException(message)
{
    public override bool IsTransient => true;
}
