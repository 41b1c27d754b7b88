// The CSV headers that grow with a new setting or field. Scripts read columns by position, so only add to their ends.
const SETTINGS =
  "format_template,padding_length,separator,start,step,maximum,reset_rule,time_zone,fiscal_year_start,fiscal_year_start_day,scope,gap_policy,profile,is_active,description,any_date,days_ahead,days_back,chronological,valid_from,valid_until,suppressed_seconds,series_code,document_required,per_tenant";
export const DEFINITION = `prefix,${SETTINGS},version,explicit,created_at,updated_at`;
export const DEFINITIONS = `prefix,${SETTINGS},version,created_at,updated_at,tenant_required,ranges`;
export const RECORD =
  "first_full_number,last_full_number,count,document_ref,reason,principal,client_id,generated_by,correlation_id,request_id,message_id,period,epoch,scope_key,site,partition,document_type,ranges,reused,skipped,step,document_date,idempotency_key,old_value,new_value,force,version,change,issued,late,limit_ms,drawn,reservation,mode,first_day,last_day,hard_until,action,name,node_id,address,old_document_date,not_granted,expired,unused,last_numbers,is_void,gap,undone";
export const EXPORT = `record,time,kind,${RECORD}`;
export const PRODUCTS = "product_id,name,available,price,location,supplier,reorder_level,version,set_aside";
