using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace StreamCoord.Client.Calls;

/// <summary>Detects a cluster id mismatch, which the Orleans client does not report to its caller. Safe for concurrent use.</summary>
internal sealed partial class ClusterCheck(IOptions<ClusterOptions> cluster)
{
    private volatile string? _refusal;

    /// <summary>An error message with both cluster ids; null if no mismatch was detected.</summary>
    public string? Refusal => _refusal;

    /// <summary>Connection middleware that records a mismatch.</summary>
    public async Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        catch (InvalidOperationException failure) when (OtherCluster.Match(failure.Message) is { Success: true } match)
        {
            _refusal =
                $"The silo at {connection.RemoteEndPoint} belongs to cluster {match.Groups[1].Value}, "
                + $"and {nameof(StreamCoordClientOptions.ClusterId)} is {cluster.Value.ClusterId}. "
                + $"Set it to the id of the cluster that the app should use."
                + " If it is not set, restart the app.";
            throw;
        }
    }

    // Orleans has no dedicated exception type for this error.
    [GeneratedRegex("cluster id \"([^\"]*)\"")]
    private static partial Regex OtherCluster { get; }
}
