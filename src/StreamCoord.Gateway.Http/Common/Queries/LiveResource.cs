using System.Buffers;
using System.IO.Hashing;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using Microsoft.Extensions.Hosting;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// <c>GET /v1/live</c>: repeats several GET requests and streams the responses that have changed. Each repetition passes through the
/// gateway's middleware, so rights and quotas apply as they do to any request.
/// </summary>
internal sealed class LiveResource(
    StreamSlots slots,
    HttpAuthentication authentication,
    EndpointDataSource routes,
    IHostApplicationLifetime lifetime,
    TimeProvider time
)
{
    private const int PartsMax = 32;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The middleware after routing. Set once, when the pipeline is built.</summary>
    public RequestDelegate? Pipeline { get; set; }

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
                running[part.Index] = RunAsync(Repeat(context, part, stop), part);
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
        MemoryStream body = part.Body;
        body.SetLength(0);
        request.Response.Body = body;
        await Pipeline!(request);
        await request.Response.CompleteAsync();
        return (part.Index, request.Response.StatusCode == StatusCodes.Status200OK, body.GetBuffer().AsMemory(0, (int)body.Length));
    }

    private static DefaultHttpContext Repeat(HttpContext outer, Part part, CancellationToken stop)
    {
        var context = new DefaultHttpContext { RequestServices = outer.RequestServices, RequestAborted = stop };
        context.Features.Set<IHttpRequestFeature>(
            new HttpRequestFeature
            {
                Method = HttpMethods.Get,
                Scheme = outer.Request.Scheme,
                RawTarget = part.Target,
                Path = part.Path.Value!,
                QueryString = part.Query,
                Headers = new HeaderDictionary(outer.Request.Headers.ToDictionary(StringComparer.OrdinalIgnoreCase)),
            }
        );
        context.Features.Set(outer.Features.Get<TokenUser>());
        context.Connection.RemoteIpAddress = outer.Connection.RemoteIpAddress;
        context.Request.RouteValues = part.Values;
        context.SetEndpoint(part.Endpoint);
        return context;
    }

    private Part Resolve(int index, string target)
    {
        string encoded = target.Split('?')[0];
        PathString path = encoded.StartsWith('/') ? PathString.FromUriComponent(encoded) : PathString.Empty;
        foreach (
            RouteEndpoint endpoint in routes
                .Endpoints.OfType<RouteEndpoint>()
                .Where(route => route.Metadata.GetMetadata<LivePart>() is not null)
        )
        {
            RouteValueDictionary values = [];
            if (new TemplateMatcher(new RouteTemplate(endpoint.RoutePattern), []).TryMatch(path, values))
            {
                return new Part(index, target, path, target[encoded.Length..], endpoint, values);
            }
        }
        throw new RequestException(
            GatewayErrors.InvalidRequest($"'{target}' is not a route that can be followed live. Request it directly.")
        );
    }

    private sealed record Part(int Index, string Target, PathString Path, string Query, Endpoint Endpoint, RouteValueDictionary Values)
    {
        // Reused in every round, because large arrays cause full garbage collections.
        public MemoryStream Body { get; } = new();

        public LivePace Pace { get; } = new();
    }
}
