using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Orleans.Configuration;

namespace StreamCoord.Silo.Connections;

/// <summary>Lets other protocols share the port on which Orleans accepts silos. Their first bytes tell them apart.</summary>
internal static class Greetings
{
    private static readonly TimeSpan SilenceLimit = TimeSpan.FromSeconds(10);

    /// <summary>Passes the connections that begin with a greeting to a service.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="greeting">Neither the start of TLS, nor a length with which Orleans begins.</param>
    /// <param name="serve">Gets the connection after the greeting, and the limit for the rest of its handshake.</param>
    public static void Serve<T>(ISiloBuilder silo, byte[] greeting, Func<T, ConnectionContext, CancellationToken, Task> serve)
        where T : notnull =>
        silo.Configure<SiloConnectionOptions>(connections =>
            connections.ConfigureSiloInboundConnection(builder =>
                builder.Use(next =>
                    connection =>
                        AcceptAsync(
                            connection,
                            greeting,
                            limit => serve(builder.ApplicationServices.GetRequiredService<T>(), connection, limit),
                            next
                        )
                )
            )
        );

    internal static async Task AcceptAsync(
        ConnectionContext connection,
        byte[] greeting,
        Func<CancellationToken, Task> serve,
        ConnectionDelegate next
    )
    {
        try
        {
            using var limit = new CancellationTokenSource(SilenceLimit);
            if (await TryReadAsync(connection.Transport.Input, greeting, limit.Token))
            {
                await serve(limit.Token);
                return;
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The peer has left or is silent. Orleans closes the connection.
            return;
        }
        await next(connection);
    }

    // Consumes nothing of a connection that begins otherwise.
    private static async Task<bool> TryReadAsync(PipeReader input, byte[] greeting, CancellationToken limit)
    {
        ReadOnlySequence<byte> start = (await input.ReadAtLeastAsync(greeting.Length, limit)).Buffer;
        bool isGreeting = new SequenceReader<byte>(start).IsNext(greeting);
        input.AdvanceTo(isGreeting ? start.GetPosition(greeting.Length) : start.Start);
        return isGreeting;
    }
}
