namespace AkkaKv.Security.Certificates;

/// <summary>A certificate file is missing, unusable or in the way. The message says what to do.</summary>
public sealed class CertificateException(string message, Exception? cause = null) : Exception(message, cause);
