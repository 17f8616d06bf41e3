using System.Runtime.InteropServices;

namespace StreamCoord.Cli.Output;

/// <summary>
/// The standard output when it is a pipe or a file. A completed write has reached the operating system; a write to a closed pipe throws
/// <see cref="OutputClosedException"/>. Not safe for concurrent use.
/// </summary>
/// <remarks>
/// The console's stream reports success for a closed pipe. A <see cref="FileStream"/> fails on a non-blocking pipe, and does not advance a
/// file position that it shares with the shell.
/// </remarks>
internal sealed partial class RedirectedOutput : Stream
{
    private const int UnixOutput = 1;
    private const int InterruptedError = 4;
    private const int BrokenPipeError = 32;
    private const short WritableEvent = 4;
    private const short ErrorOrHangUpEvents = 8 | 16;
    private const int WindowsOutput = -11;
    private const int WindowsBrokenPipeError = 109;
    private const int WindowsPipeClosingError = 232;

    private static readonly int WouldBlockError = OperatingSystem.IsLinux() ? 11 : 35;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Returns a token that is cancelled when the pipe's reader exits. Only Linux reports that before the next write.</summary>
    public static CancellationToken Watch()
    {
        if (!OperatingSystem.IsLinux())
        {
            return CancellationToken.None;
        }
        var closed = new CancellationTokenSource();
        new Thread(() =>
        {
            if ((Await(events: 0) & ErrorOrHangUpEvents) != 0)
            {
                closed.Cancel();
            }
        })
        {
            IsBackground = true,
        }.Start();
        return closed.Token;
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            buffer = buffer[(OperatingSystem.IsWindows() ? WriteOnWindows(buffer) : WriteOnUnix(buffer))..];
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    // The base class would pass each write to another thread.
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return default;
    }

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private static int WriteOnUnix(ReadOnlySpan<byte> bytes)
    {
        nint writtenBytes = WriteDescriptor(UnixOutput, bytes, bytes.Length);
        if (writtenBytes >= 0)
        {
            return (int)writtenBytes;
        }
        int error = Marshal.GetLastPInvokeError();
        if (error != InterruptedError && error != WouldBlockError)
        {
            throw FailureOf(error, isClosed: error == BrokenPipeError);
        }
        _ = Await(WritableEvent);
        return 0;
    }

    private static int WriteOnWindows(ReadOnlySpan<byte> bytes)
    {
        if (WriteFile(GetStdHandle(WindowsOutput), bytes, bytes.Length, out int writtenBytes, 0) != 0)
        {
            return writtenBytes;
        }
        int error = Marshal.GetLastPInvokeError();
        throw FailureOf(error, isClosed: error is WindowsBrokenPipeError or WindowsPipeClosingError);
    }

    private static Exception FailureOf(int error, bool isClosed) =>
        isClosed
            ? new OutputClosedException()
            : new IOException($"The standard output cannot be written: {Marshal.GetPInvokeErrorMessage(error).TrimEnd('.')}.");

    // Errors and hang-ups end the wait without being requested.
    private static short Await(short events)
    {
        var request = new PollRequest { Descriptor = UnixOutput, Events = events };
        while (Poll(ref request, 1, Timeout.Infinite) < 0 && Marshal.GetLastPInvokeError() == InterruptedError) { }
        return request.ReturnedEvents;
    }

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint WriteDescriptor(int descriptor, ReadOnlySpan<byte> bytes, nint sizeBytes);

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static partial int Poll(ref PollRequest request, nuint count, int timeoutMs);

    [LibraryImport("kernel32")]
    private static partial nint GetStdHandle(int stream);

    [LibraryImport("kernel32", SetLastError = true)]
    private static partial int WriteFile(nint file, ReadOnlySpan<byte> bytes, int sizeBytes, out int writtenBytes, nint overlapped);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollRequest
    {
        public int Descriptor;
        public short Events;
        public short ReturnedEvents;
    }
}
