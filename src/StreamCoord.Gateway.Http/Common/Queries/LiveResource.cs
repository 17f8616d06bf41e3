using System.Buffers;
using System.IO.Hashing;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Hosting;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary><c>GET /v1/live</c>: repeats several GET requests and streams the responses that have changed.</summary>
internal sealed class LiveResource(
    StreamSlots slots,
    HttpAuthentication authentication,
    InnerRequests inner,
    IHostApplicationLifetime lifetime,
    TimeProvider time
)
{
    private const int PartsMax = 32;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public async Task GetAsync(HttpContext context)
    {
        if (context.Request.Query["part"] is not { Count: > 0 and <= PartsMax } targets)
        {
            throw new RequestException(GatewayErrors.InvalidRequest($"Specify 1 to {PartsMax} part parameters, such as part=/v1/topics."));
        }
        Part[] parts = [.. targets.Select((target, index) => Resolve(index, target!))];
        using IDisposable slot = context.Caller() == Principal.Anonymous ? slots.TakeAnonymous() : slots.Take();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
        EventStreamReply.Begin(context);
        try
        {
            await SseFormatter.WriteAsync(
                FollowAsync(context, parts, stop.Token),
                context.Response.Body,
                (item, output) => output.Write(item.Data.Span),
                stop.Token
            );
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The client left, or the silo is stopping.
        }
    }

    private async IAsyncEnumerable<SseItem<ReadOnlyMemory<byte>>> FollowAsync(
        HttpContext context,
        Part[] parts,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        ulong[] sent = new ulong[parts.Length];
        // A part that is still running, perhaps waiting for a lost silo, carries over into the next round and delays no other.
        Dictionary<int, Task<(int, bool, ReadOnlyMemory<byte>)>> running = [];
        while (true)
        {
            authentication.AdmitAgain(context);
            Task round = Task.Delay(Interval, time, stop);
            foreach (Part part in parts.Where(part => !running.ContainsKey(part.Index) && part.Pace.IsDue()))
            {
                running[part.Index] = RunAsync(InnerRequests.Prepare(context, part.Request, stop), part);
            }
            while (running.Count > 0 && await Task.WhenAny([.. running.Values, round]) is Task<(int, bool, ReadOnlyMemory<byte>)> done)
            {
                (int index, bool isOk, ReadOnlyMemory<byte> body) = await done;
                running.Remove(index);
                ulong hash = XxHash3.HashToUInt64(body.Span);
                parts[index].Pace.Record(sent[index] != hash, body.Length);
                if (sent[index] != hash)
                {
                    sent[index] = hash;
                    yield return new SseItem<ReadOnlyMemory<byte>>(body, isOk ? "part" : "problem") { EventId = $"{index}" };
                }
            }
            if (running.Count == 0)
            {
                yield return new SseItem<ReadOnlyMemory<byte>>("{}"u8.ToArray(), "tick");
            }
            await round;
        }
    }

    private async Task<(int, bool, ReadOnlyMemory<byte>)> RunAsync(HttpContext request, Part part)
    {
        // Leaves the socket thread, and lets the other parts start.
        await Task.Yield();
        int status = await inner.RunAsync(request, part.Body);
        return (part.Index, status == StatusCodes.Status200OK, part.Body.GetBuffer().AsMemory(0, (int)part.Body.Length));
    }

    private Part Resolve(int index, string target) =>
        new(
            index,
            inner.Find<LivePart>(target)
                ?? throw new RequestException(
                    GatewayErrors.InvalidRequest($"'{target}' is not a route that can be followed live. Request it directly.")
                )
        );

    private sealed record Part(int Index, InnerRequest Request)
    {
        // Reused in every round, because large arrays cause full garbage collections.
        public MemoryStream Body { get; } = new();

        public LivePace Pace { get; } = new();
    }
}
