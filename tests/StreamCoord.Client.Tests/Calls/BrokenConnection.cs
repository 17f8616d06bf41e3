using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;

namespace StreamCoord.Client.Tests.Calls;

/// <summary>
/// Breaks a connection of an Orleans client once, during a write: the silo gets the bytes, but the client learns neither that nor the
/// response. Thread-safe.
/// </summary>
/// <param name="marker">The text in the write.</param>
internal sealed class BrokenConnection(string marker)
{
    private readonly byte[] _marker = Encoding.UTF8.GetBytes(marker);
    private readonly TaskCompletionSource _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Ends the write, which waits until then.</summary>
    public void Break() => _broken.SetResult();

    public ConnectionDelegate Wrap(ConnectionDelegate next) =>
        connection =>
        {
            connection.Transport = new Writer(connection.Transport, this);
            return next(connection);
        };

    private sealed class Writer(IDuplexPipe inner, BrokenConnection owner) : PipeWriter, IDuplexPipe
    {
        private readonly ArrayBufferWriter<byte> _unflushed = new();
        private volatile bool _isDoomed;

        public PipeReader Input => new Reader(inner.Input, this);

        public PipeWriter Output => this;

        private Task? Breaking => _isDoomed ? owner._broken.Task : null;

        public override Memory<byte> GetMemory(int sizeHint = 0) => _unflushed.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => _unflushed.GetSpan(sizeHint);

        public override void Advance(int bytes) => _unflushed.Advance(bytes);

        public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            _isDoomed = !owner._broken.Task.IsCompleted && _unflushed.WrittenSpan.IndexOf(owner._marker) >= 0;
            FlushResult result = await inner.Output.WriteAsync(_unflushed.WrittenMemory, cancellationToken);
            _unflushed.Clear();
            await (Breaking ?? Task.CompletedTask);
            return _isDoomed ? new(isCanceled: false, isCompleted: true) : result;
        }

        public override void CancelPendingFlush() => inner.Output.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Output.Complete(exception);

        private sealed class Reader(PipeReader inner, Writer writer) : PipeReader
        {
            public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
            {
                ReadResult result = await inner.ReadAsync(cancellationToken);
                if (writer.Breaking is not { } breaking)
                {
                    return result;
                }
                await breaking;
                return new(default, isCanceled: false, isCompleted: true);
            }

            public override bool TryRead(out ReadResult result) => inner.TryRead(out result);

            public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

            public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => inner.AdvanceTo(consumed, examined);

            public override void CancelPendingRead() => inner.CancelPendingRead();

            public override void Complete(Exception? exception = null) => inner.Complete(exception);
        }
    }
}
