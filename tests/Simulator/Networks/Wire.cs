using System.IO.Pipelines;

namespace StreamCoord.Simulator.Networks;

/// <summary>One direction of a connection.</summary>
internal sealed class Wire(Network network, SimulatedProcess from, SimulatedProcess to) : MemoryStream
{
    private readonly Pipe _pipe = new(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));

    // The segments that have overtaken an earlier one, by number. An empty one ends the stream.
    private readonly Dictionary<int, byte[]> _early = [];
    private int _sentCount;
    private int _receivedCount;
    private bool _isEndSent;
    private bool _hasEnded;

    public Stream Received => _pipe.Reader.AsStream(leaveOpen: true);

    public Action? Reset { get; set; }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Send(buffer.ToArray());
        return default;
    }

    public void SendEnd()
    {
        Send([]);
        _isEndSent = true;
    }

    public void End()
    {
        _hasEnded = true;
        _pipe.Writer.Complete();
    }

    public void Send(byte[] segment)
    {
        if (!_isEndSent)
        {
            int number = _sentCount++;
            network.Send(from, to, () => Receive(number, segment), Reset);
        }
    }

    private void Receive(int number, byte[] segment)
    {
        _early[number] = segment;
        for (; !_hasEnded && _early.Remove(_receivedCount, out byte[]? next); _receivedCount++)
        {
            if (next.Length == 0)
            {
                End();
                return;
            }
            _ = _pipe.Writer.WriteAsync(next).AsTask();
        }
    }
}
