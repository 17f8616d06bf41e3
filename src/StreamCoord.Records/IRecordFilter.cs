namespace StreamCoord.Records;

/// <summary>A further rule for the records of a batch. It runs during validation, so they are parsed only once.</summary>
public interface IRecordFilter
{
    /// <summary>Returns false to refuse the record's batch.</summary>
    bool Accepts(in RecordView record);
}
