using System.Runtime.InteropServices;
using static Google.Protobuf.WireFormat;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>One value in encoded data. <c>Bits</c> is a number, or the length of the content at <c>Start</c>.</summary>
internal readonly record struct Slot(ProtoField Field, int Start, ulong Bits)
{
    public int End => Start + (int)Bits;

    /// <summary>A message that is not the value of a field.</summary>
    public static Slot Root(int start, int end) => new(null!, start, (ulong)(end - start));
}

/// <summary>Finds the values of a message's known fields, which the wire format allows in any order and in several parts.</summary>
internal readonly ref struct MessageScanner(ReadOnlySpan<byte> data, SymbolTable symbols, int depthMax)
{
    private const int SlotsMax = 1 << 22;

    private readonly ReadOnlySpan<byte> _data = data;

    // A stack. Spans of it stay valid when it grows, because they keep the old array and returned slots never change.
    private readonly List<Slot> _slots = new(16);

    /// <summary>If set, receives the encoding of each field that its message does not declare with that type.</summary>
    public List<byte>? Unknown { get; init; }

    /// <summary>Removes the values of a field from the start of sorted slots, and returns them.</summary>
    public static ReadOnlySpan<Slot> Take(scoped ref ReadOnlySpan<Slot> slots, int number)
    {
        int count = 0;
        while (count < slots.Length && slots[count].Field.Number == number)
        {
            count++;
        }

        var taken = slots[..count];
        slots = slots[count..];
        return taken;
    }

    /// <summary>The value that counts for a singular field: the last one, or else zero or empty.</summary>
    public static Slot Last(ReadOnlySpan<Slot> values) => values.IsEmpty ? default : values[^1];

    public ReadOnlySpan<byte> Content(Slot slot) => _data[slot.Start..slot.End];

    /// <summary>Frees the result of the latest scan that is not yet released.</summary>
    public void Release(int count) => CollectionsMarshal.SetCount(_slots, _slots.Count - count);

    /// <summary>Merges the parts of a message. The result is sorted by field number, then by position.</summary>
    public ReadOnlySpan<Slot> Scan(ProtoMessage message, scoped ReadOnlySpan<Slot> parts, int depth)
    {
        Limits.CheckDepth(depth, depthMax);
        int first = _slots.Count;
        foreach (var part in parts)
        {
            ScanPart(message, part, depth);
        }

        bool isSorted = true;
        int inOneofs = 0;
        for (int i = first; i < _slots.Count; i++)
        {
            isSorted &= i == first || _slots[i - 1].Field.Number <= _slots[i].Field.Number;
            inOneofs += _slots[i].Field.Oneof is null ? 0 : 1;
        }

        if (inOneofs > 1)
        {
            RemoveReplacedOneofValues(first);
        }

        var found = CollectionsMarshal.AsSpan(_slots)[first..];
        if (!isSorted)
        {
            found.Sort(static (a, b) => (a.Field.Number, a.Start).CompareTo((b.Field.Number, b.Start)));
        }

        return found;
    }

    private void ScanPart(ProtoMessage message, Slot part, int depth)
    {
        var reader = new WireReader(_data[..part.End], part.Start);
        while (reader.HasMore)
        {
            int start = reader.Position;
            var (number, wire) = reader.Tag();
            var value = reader.Value(number, wire, depth, depthMax);
            var field = message.ByNumber.TryGetValue(number, out var declared) ? declared : symbols.FindExtension(message, number);
            if (field is not null && field.Wire == wire)
            {
                Add(field, value);
            }
            else if (field is { IsRepeated: true, IsNumeric: true } && wire == WireType.LengthDelimited)
            {
                var packed = new WireReader(_data[..reader.Position], value.Start);
                while (packed.HasMore)
                {
                    Add(field, packed.Value(number, field.Wire, depth, depthMax));
                }
            }
            else
            {
                declared = null;
            }
            if (declared is null)
            {
                Unknown?.AddRange(_data[start..reader.Position]);
            }
        }
    }

    private void Add(ProtoField field, (int Start, ulong Bits) value)
    {
        if (_slots.Count == SlotsMax)
        {
            throw new SchemaException($"The Protobuf message has more than {SlotsMax} values. Read it as binary data.");
        }

        _slots.Add(new Slot(field, value.Start, value.Bits));
    }

    private void RemoveReplacedOneofValues(int first)
    {
        Dictionary<ProtoOneof, Slot> lastChange = [];
        var slots = CollectionsMarshal.AsSpan(_slots)[first..];
        foreach (var slot in slots)
        {
            if (slot.Field.Oneof is { } oneof && lastChange.GetValueOrDefault(oneof).Field != slot.Field)
            {
                lastChange[oneof] = slot;
            }
        }

        int kept = 0;
        foreach (var slot in slots)
        {
            if (slot.Field.Oneof is not { } oneof || slot.Start >= lastChange[oneof].Start)
            {
                slots[kept++] = slot;
            }
        }

        Release(slots.Length - kept);
    }
}
