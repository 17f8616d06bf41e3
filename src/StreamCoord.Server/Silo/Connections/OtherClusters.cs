using Microsoft.AspNetCore.Connections;
using Orleans.Configuration;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Keeps the connection of a client with the wrong cluster id open so that it can read this cluster's id. Orleans would abort the
/// connection immediately, which can lose the response.
/// </summary>
internal static class OtherClusters
{
    private static readonly TimeSpan ReadTime = TimeSpan.FromSeconds(2);

    /// <summary>Adds the middleware to client connections.</summary>
    public static void AnswerOtherClusters(this ISiloBuilder silo) =>
        silo.Configure<SiloConnectionOptions>(connections =>
            connections.ConfigureGatewayInboundConnection(builder => builder.Use(next => connection => RunAsync(connection, next)))
        );

    private static async Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            await next(connection);
        }
        catch (InvalidOperationException failure)
        {
            await Task.Delay(ReadTime, TimeProvider.System, connection.ConnectionClosed)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // A client without a configured id sends "?" to get this cluster's id.
            if (!failure.Message.Contains("cluster id \"?\"", StringComparison.Ordinal))
            {
                throw;
            }
        }
    }
}
