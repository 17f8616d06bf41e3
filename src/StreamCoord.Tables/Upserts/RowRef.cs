using StreamCoord.Tables.Iceberg;

namespace StreamCoord.Tables.Upserts;

/// <summary>A row in a data file, in eight bytes.</summary>
internal readonly record struct RowRef
{
    // Neither a commit nor a merge puts more rows into a file.
    private const int PositionBits = 26;

    private readonly long _bits;

    public RowRef(DataFile file, int position)
    {
        Invariant.Holds(position >> PositionBits == 0);
        _bits = (file.Name.Number << PositionBits) + position;
    }

    /// <summary>The file's <see cref="TableFile.Number"/>.</summary>
    public long File => _bits >> PositionBits;

    public int Position => (int)(_bits & ((1 << PositionBits) - 1));
}
