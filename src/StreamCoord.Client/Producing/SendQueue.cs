namespace StreamCoord.Client.Producing;

/// <summary>A send that waits for metadata or buffer space. It has either a record or a conditional write.</summary>
internal sealed class WaitingSend(string topic, OutgoingRecord record, ConditionalWrite? write, long sizeBytes, long calledAt)
    : TaskCompletionSource<Delivery>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public string Topic => topic;

    public OutgoingRecord Record => record;

    public ConditionalWrite? Write => write;

    public long SizeBytes => sizeBytes;

    /// <summary>The timestamp from which its deadline counts.</summary>
    public long CalledAt => calledAt;

    /// <summary>Its place in the queue; null once it has left. Guarded by the queue's lock.</summary>
    public LinkedListNode<WaitingSend>? Place { get; set; }
}

/// <summary>
/// A producer's waiting sends, in the order of their calls. Each topic has its own line, so that a missing topic holds up no other. A line
/// has one server, which lasts until <see cref="FindFirst"/> returns null. Safe for concurrent use.
/// </summary>
internal sealed class SendQueue(long bytesMax)
{
    // What a send's tasks, timer and place take.
    private const int OverheadBytes = 1_024;

    // Guards _lines and the writes of _bytes. A send is buffered under it, so that it cannot also be withdrawn.
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Line> _lines = [];
    private long _bytes;

    /// <summary>Buffers a send. Returns 0, or else the number of bytes to reserve.</summary>
    public delegate long Taker(WaitingSend send, ref long creditBytes, out Delivery delivery);

    /// <summary>Whether a new send to a topic must wait for earlier ones.</summary>
    public bool Has(string topic)
    {
        if (Volatile.Read(ref _bytes) == 0)
        {
            return false;
        }
        lock (_gate)
        {
            return _lines.GetValueOrDefault(topic)?.Sends.Count > 0;
        }
    }

    /// <summary>Returns true if the caller must start the line's server.</summary>
    /// <exception cref="DeliveryFailedException">The waiting sends have too many bytes.</exception>
    public bool Add(WaitingSend send)
    {
        lock (_gate)
        {
            if (_bytes + send.SizeBytes + OverheadBytes > bytesMax)
            {
                throw new DeliveryFailedException(
                    ErrorCode.OperationNotAttempted,
                    $"A record for topic '{send.Topic}' was not sent, because earlier sends with {_bytes} bytes are still waiting. "
                        + "Await your sends before you start more.",
                    mayBeWritten: false
                );
            }
            bool isNew = !_lines.TryGetValue(send.Topic, out Line? line);
            send.Place = (line ?? (_lines[send.Topic] = new())).Sends.AddLast(send);
            Volatile.Write(ref _bytes, _bytes + send.SizeBytes + OverheadBytes);
            return isNew;
        }
    }

    /// <summary>Returns a topic's oldest send. After null, the server must end.</summary>
    public WaitingSend? FindFirst(string topic)
    {
        lock (_gate)
        {
            WaitingSend? first = _lines[topic].Sends.First?.Value;
            _ = first is null && _lines.Remove(topic);
            return first;
        }
    }

    /// <summary>Offers a send to the buffer, unless it has left. Returns 0, or else the number of bytes to reserve.</summary>
    public long Offer(WaitingSend send, Taker take, ref long creditBytes)
    {
        lock (_gate)
        {
            if (send.Place is null)
            {
                return 0;
            }
            long neededBytes = take(send, ref creditBytes, out Delivery delivery);
            if (neededBytes == 0)
            {
                RemoveLocked(send);
                send.SetResult(delivery);
            }
            return neededBytes;
        }
    }

    /// <summary>Notes why a topic's sends wait, or null if they no longer wait for metadata.</summary>
    public void NoteObstacle(string topic, Exception? obstacle)
    {
        lock (_gate)
        {
            _lines[topic].Obstacle = obstacle;
        }
    }

    /// <summary>Fails a send, unless it has left. The function gets what was last noted for its topic.</summary>
    public void Fail(WaitingSend send, Func<Exception?, Exception> describe)
    {
        lock (_gate)
        {
            if (send.Place is not null)
            {
                RemoveLocked(send);
                send.SetException(describe(_lines[send.Topic].Obstacle));
            }
        }
    }

    /// <summary>Fails all sends.</summary>
    public void FailAll(BatchFailure failure)
    {
        lock (_gate)
        {
            foreach (WaitingSend send in _lines.Values.SelectMany(line => line.Sends).ToArray())
            {
                RemoveLocked(send);
                send.SetException(failure.Again());
            }
        }
    }

    private void RemoveLocked(WaitingSend send)
    {
        send.Place!.List!.Remove(send.Place);
        send.Place = null;
        Volatile.Write(ref _bytes, _bytes - send.SizeBytes - OverheadBytes);
    }

    private sealed class Line
    {
        public LinkedList<WaitingSend> Sends { get; } = [];

        public Exception? Obstacle { get; set; }
    }
}
