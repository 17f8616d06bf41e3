using System.Buffers;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Finds the end of each object in a stream of JSON objects, scanning each byte once regardless of chunking. It only counts braces outside
/// strings and does not validate the JSON. Not thread-safe.
/// </summary>
internal struct JsonObjectFramer
{
    private int _depth;
    private bool _inString;
    private bool _isEscaped;

    /// <summary>The number of bytes of the object scanned so far.</summary>
    public long ScannedBytes { get; private set; }

    /// <summary>
    /// Continues scanning. The buffer must start at the object and include all bytes scanned before. Returns true when the object is
    /// complete; its length is <see cref="ScannedBytes"/>. Call <see cref="Reset"/> before the next object.
    /// </summary>
    public bool TryComplete(ReadOnlySequence<byte> buffer)
    {
        foreach (ReadOnlyMemory<byte> segment in buffer.Slice(ScannedBytes))
        {
            foreach (byte b in segment.Span)
            {
                ScannedBytes++;
                if (EndsWith(b))
                {
                    return true;
                }
            }
        }
        return false;
    }

    /// <summary>Prepares for the next object.</summary>
    public void Reset() => this = default;

    private bool EndsWith(byte b)
    {
        if (_inString)
        {
            _inString = _isEscaped || b != '"';
            _isEscaped = !_isEscaped && b == '\\';
            return false;
        }
        switch (b)
        {
            case (byte)'"':
                _inString = true;
                return false;
            case (byte)'{':
                _depth++;
                return false;
            case (byte)'}':
                _depth--;
                return _depth <= 0;
            default:
                return false;
        }
    }
}
