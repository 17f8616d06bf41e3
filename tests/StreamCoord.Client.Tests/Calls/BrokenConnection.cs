using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;
using StreamCoord.Client.Tests.Clusters;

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
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Ends the write once the silo has responded on this connection. A gateway keeps a later response for the client's next connection.
    /// </summary>
    public async Task BreakAsync()
    {
        await _answered.Task.WaitAsync(ConsumerReads.Limit);
        _broken.SetResult();
    }

    public ConnectionDelegate Wrap(ConnectionDelegate next) =>
        connection =>
        {
            connection.Transport = new Writer(connection.Transport, this);
            return next(connection);
        };

    private sealed class Writer(IDuplexPipe inner, BrokenConnection owner) : PipeWriter, IDuplexPipe
    {
        private readonly ArrayBufferWriter<byte> _unflushed = new();

        // The id of the doomed call, which its response has too. Null while no call is doomed.
        private volatile byte[]? _doomed;

        public PipeReader Input => new Reader(inner.Input, this, owner);

        public PipeWriter Output => this;

        public override Memory<byte> GetMemory(int sizeHint = 0) => _unflushed.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => _unflushed.GetSpan(sizeHint);

        public override void Advance(int bytes) => _unflushed.Advance(bytes);

        public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            int markerAt = owner._broken.Task.IsCompleted ? -1 : _unflushed.WrittenSpan.IndexOf(owner._marker);
            _doomed = markerAt < 0 ? null : FindId(_unflushed.WrittenSpan, markerAt);
            FlushResult result = await inner.Output.WriteAsync(_unflushed.WrittenMemory, cancellationToken);
            _unflushed.Clear();
            await (_doomed is null ? Task.CompletedTask : owner._broken.Task);
            return _doomed is null ? result : new(isCanceled: false, isCompleted: true);
        }

        public override void CancelPendingFlush() => inner.Output.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Output.Complete(exception);

        // A message of Orleans has the lengths of its header and its body, four bytes of flags, and then its id.
        private static byte[] FindId(ReadOnlySpan<byte> messages, int at)
        {
            int length = 8 + BinaryPrimitives.ReadInt32LittleEndian(messages) + BinaryPrimitives.ReadInt32LittleEndian(messages[4..]);
            return at < length ? messages[12..20].ToArray() : FindId(messages[length..], at - length);
        }

        private sealed class Reader(PipeReader inner, Writer writer, BrokenConnection owner) : PipeReader
        {
            public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
            {
                ReadResult result = await inner.ReadAsync(cancellationToken);
                if (writer._doomed is not { } id)
                {
                    return result;
                }
                while (result.Buffer.ToArray().IndexOf(id) < 0 && !result.IsCompleted)
                {
                    inner.AdvanceTo(result.Buffer.Start, result.Buffer.End);
                    result = await inner.ReadAsync(cancellationToken);
                }
                owner._answered.TrySetResult();
                await owner._broken.Task;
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
