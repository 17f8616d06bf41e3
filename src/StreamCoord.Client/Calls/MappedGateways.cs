using System.Collections.Concurrent;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Serialization;

namespace StreamCoord.Client.Calls;

/// <summary>
/// Makes gateways usable behind a mapped port or a proxy. Orleans requests the list of grain types from the address that it connected to,
/// which such a silo does not recognize as its own. This filter uses the address in the silo's preamble. Safe for concurrent use.
/// </summary>
internal sealed class MappedGateways(IServiceProvider services, Serializer<Preamble> serializer) : IOutgoingGrainCallFilter
{
    // The silo of each open connection.
    private readonly ConcurrentDictionary<ConnectionContext, SiloAddress> _silos = new();

    /// <summary>Connection middleware that records the silo's address.</summary>
    public async Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        connection.Transport = new PreambleReader(connection.Transport, serializer, silo => _silos[connection] = silo);
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            _silos.TryRemove(connection, out _);
        }
    }

    /// <inheritdoc/>
    public Task Invoke(IOutgoingGrainCallContext context) =>
        SystemTargetGrainId.TryParse(context.TargetId, out SystemTargetGrainId target)
        && target.GetSiloAddress() is { Generation: 0 } gateway
        && FindSilo(gateway) is { } silo
            ? RedirectAsync(context, target.WithSiloAddress(silo).GrainId)
            : context.Invoke();

    // Every silo has the list, so any other will do while the gateway is not connected.
    private SiloAddress? FindSilo(SiloAddress gateway) =>
        _silos.ToArray().OrderByDescending(open => gateway.Endpoint.Equals(open.Key.RemoteEndPoint)).FirstOrDefault().Value;

    private async Task RedirectAsync(IOutgoingGrainCallContext context, GrainId target)
    {
        var reference = (GrainReference)services.GetRequiredService<IGrainFactory>().GetGrain(target, context.InterfaceType);
        context.Result = await services
            .GetRequiredService<IGrainReferenceRuntime>()
            .InvokeMethodAsync<object>(reference, context.Request, InvokeMethodOptions.None)
            .ConfigureAwait(false);
    }

    /// <summary>Reads the preamble without consuming it.</summary>
    private sealed class PreambleReader(IDuplexPipe inner, Serializer<Preamble> serializer, Action<SiloAddress> found)
        : PipeReader,
            IDuplexPipe
    {
        private bool _isFound;

        public PipeReader Input => _isFound ? inner.Input : this;

        public PipeWriter Output => inner.Output;

        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            ReadResult read = await inner.Input.ReadAsync(cancellationToken).ConfigureAwait(false);
            if (!_isFound && Preamble.Read(read.Buffer, serializer) is { } preamble)
            {
                _isFound = true;
                found(preamble.Silo!);
            }
            return read;
        }

        public override bool TryRead(out ReadResult result) => inner.Input.TryRead(out result);

        public override void AdvanceTo(SequencePosition consumed) => inner.Input.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => inner.Input.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => inner.Input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Input.Complete(exception);
    }
}
