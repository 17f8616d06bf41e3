namespace StreamCoord.Serializers;

/// <summary>Subject names, which are written <c>:.context:name</c> outside the default context.</summary>
internal static class Subjects
{
    public static string InContextOf(string referrer, string subject) =>
        referrer is [':', '.', ..] && subject is not [':', '.', ..] ? referrer[..(referrer.IndexOf(':', 1) + 1)] + subject : subject;
}
